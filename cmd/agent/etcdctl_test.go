package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
)

// The real etcdctl ends its process, so it runs in one of its own.
func TestEtcdctlIsTheRealOne(t *testing.T) {
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"etcdctl version", 0, "etcdctl version: 3."},
		{"etcdctl mem --help", 0, "Adds a member into the cluster"}, // a shortened command
		{"etcdctl frobnicate", 1, `unknown command "frobnicate"`},
		{"etcdctl get", 128, "get command needs one argument"}, // cobrautl.ExitBadArgs
	} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], strings.Fields(c.args)...)
		cmd.Env = append(os.Environ(), clitest.FakeVariable+"=real", "ETCDCTL_ENDPOINTS=127.0.0.1:1",
			"MUSTER_RUN_DIR="+t.TempDir())
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != c.code || !strings.Contains(string(out), c.want) {
			t.Errorf("%s: exit %d, want %d:\n%s", c.args, code, c.code, out)
		}
	}
}
