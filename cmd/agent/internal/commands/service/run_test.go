package service

import (
	"context"
	"io"
	"strings"
	"testing"

	"muster/agent"
	"muster/cmd/agent/internal/exit"
)

// TestRunReadsTheEnvironment: the service has a file for its environment, and nowhere else to say what a board is.
func TestRunReadsTheEnvironment(t *testing.T) {
	for name, c := range map[string]struct {
		environ, args []string
		want          string // identity and address
		code          int
		says          string
	}{
		"nothing is set": {want: " invalid IP"},
		"an identity":    {environ: []string{"MUSTER_IDENTITY=attic"}, want: "attic invalid IP"},
		"the flag counts": {[]string{"MUSTER_IDENTITY=attic"}, []string{"--identity", "cellar"},
			"cellar invalid IP", 0, ""},
		"an address": {environ: []string{"MUSTER_ADDRESS=10.0.0.7"}, want: " 10.0.0.7"},
		"a bad name": {environ: []string{"MUSTER_NAME=a b"}, code: exit.BadUsage,
			says: `environment variable MUSTER_NAME="a b": must be 1 to 63 characters from`},
	} {
		a := newTestApp(t)
		a.Environ = append(a.Environ, c.environ...)
		got := ""
		a.Daemon.RunAgent = func(_ context.Context, config agent.Config) error {
			got = config.Identity + " " + config.Address.String()
			return nil
		}
		code, _, errs := a.Do(t, append([]string{"run"}, c.args...)...)
		if code != c.code || got != c.want || !strings.Contains(errs, c.says) {
			t.Errorf("%s: exit %d, runs as %q, want %q; %s", name, code, got, c.want, errs)
		}
	}
}

func TestEtcdChildExitCode(t *testing.T) {
	a := newTestApp(t)
	a.ServeEtcd = func(_ context.Context, in io.Reader, out, logs io.Writer, exit func(int)) int {
		if in != a.Stdin || out != io.Writer(a.Out) || logs != io.Writer(a.Err) || exit == nil {
			t.Error("streams are mixed up")
		}
		return 74
	}
	if code, out, errs := a.Do(t, "etcd"); code != 74 || out != "" || errs != "" {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}
}
