package supervisor

import (
	"context"
	"os"
	"testing"

	"muster/bootstrap/etcd"
)

// The test binary is the etcd child as well.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "etcd" {
		os.Exit(etcd.Serve(context.Background(), os.Stdin, os.Stdout, os.Stderr, os.Exit))
	}
	os.Exit(m.Run())
}
