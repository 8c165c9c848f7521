package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"muster/internal/testbuild"
)

func TestFindsWhatOnlyAnotherSystemHas(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"go.mod":           {Data: []byte("module m\ngo 1.26\n")},
		"main.go":          {Data: []byte("package main\nimport \"m/lib\"\nfunc main() { lib.Run() }\n")},
		"lib/lib.go":       {Data: []byte("package lib\nfunc Run() { prctl() }\n")},
		"lib/lib_linux.go": {Data: []byte("package lib\nfunc prctl() {}\n")},
	}); err != nil {
		t.Fatal(err)
	}
	if err := check(dir, "linux/arm64", "."); err != nil {
		t.Errorf("for Linux: %v", err)
	}
	if err := check(dir, "darwin/arm64", "."); err == nil || !strings.Contains(err.Error(), "undefined: prctl") {
		t.Errorf("for macOS: %v", err)
	}
}

// TestAgent is a test, and no line in the Makefile, so that Go stores its result.
func TestAgent(t *testing.T) {
	if testing.Short() {
		t.Skip("it reads all of etcd twice; run: make cross")
	}
	if _, err := testbuild.Sources(); err != nil {
		t.Fatal(err)
	}
	for _, system := range []string{"linux/arm", "darwin/arm64"} {
		if err := check(".", system, "muster/cmd/agent"); err != nil {
			t.Errorf("%s: %v", system, err)
		}
	}
}
