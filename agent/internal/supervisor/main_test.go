package supervisor

import (
	"context"
	"os"
	"testing"

	"muster/bootstrap/etcd"
)

// TestMain lets the test binary act as the etcd child.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "etcd" {
		os.Exit(etcd.Serve(context.Background(), os.Stdin, os.Stdout, os.Stderr, os.Exit))
	}
	os.Exit(m.Run())
}
