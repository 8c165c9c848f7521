package clients

import (
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
)

func TestEtcdctlPresets(t *testing.T) {
	withTLS := control.Access{Endpoints: []string{"https://10.0.0.1:2379", "https://10.0.0.2:2379"}, CA: "/s/ca.pem",
		Cert: "/s/node.pem", Key: "/s/node-key.pem"}
	all := []string{"ETCDCTL_ENDPOINTS=https://10.0.0.1:2379,https://10.0.0.2:2379", "ETCDCTL_CACERT=/s/ca.pem",
		"ETCDCTL_CERT=/s/node.pem", "ETCDCTL_KEY=/s/node-key.pem"}
	for name, c := range map[string]struct {
		access  *control.Access // nil: no agent
		environ string
		args    []string // without etcdctl
		presets []string
		code    int
	}{
		"all filled in": {access: &withTLS, args: []string{"get", "a", "--prefix", "-w", "json"},
			presets: all},
		"help flag is etcdctl's": {access: &withTLS, args: []string{"--help"}, presets: all},
		"own endpoints":          {access: &withTLS, args: []string{"--endpoints=x:1", "get", "a"}, presets: all[1:]},
		"own variable": {access: &withTLS, environ: "ETCDCTL_KEY=mine", args: []string{"get", "a"},
			presets: all[:3]},
		"no TLS": {access: &control.Access{Endpoints: []string{"http://127.0.0.1:2379"}},
			args: []string{"get", "a"}, presets: []string{"ETCDCTL_ENDPOINTS=http://127.0.0.1:2379"}},
		"no cluster":              {access: &control.Access{}, args: []string{"get", "a"}, code: exit.Failed},
		"no agent":                {args: []string{"get", "a"}, code: exit.NoAgent},
		"no agent, own endpoints": {args: []string{"get", "a", "--endpoints", "x:1"}},
		"no agent, own variable":  {environ: "ETCDCTL_ENDPOINTS=x:1", args: []string{"get", "a"}},
		"endpoints as a value":    {args: []string{"put", "--", "--endpoints", "x"}, code: exit.NoAgent},
		"no agent, version":       {args: []string{"version"}},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			a.Environ = append(slices.DeleteFunc(a.Environ,
				func(v string) bool { return strings.HasPrefix(v, "MUSTER_RUN_DIR") }), c.environ)
			if c.access != nil {
				agenttest.Serve(t, a.RunDir, &agenttest.Agent{EtcdAccess: *c.access})
			}
			ran := false
			a.Etcdctl = func(presets, args []string) {
				ran = true
				if !slices.Equal(presets, c.presets) || !slices.Equal(args, c.args) {
					t.Errorf("presets %q, args %q", presets, args)
				}
			}
			// Global flags work before the command; behind it all flags are etcdctl's.
			code, _, errs := a.Do(t, append([]string{"--run-dir", a.RunDir, "etcdctl"}, c.args...)...)
			if code != c.code || ran != (c.code == exit.Done) {
				t.Errorf("exit %d, want %d, ran %v: %s", code, c.code, ran, errs)
			}
		})
	}
}

// Root reads everything, so the test looks through the eyes of another user: on
// Linux a thread's file system user decides, and gives up root's exceptions.
func TestUnreadableKey(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(key, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	access := control.Access{Endpoints: []string{"https://x"}, Key: key}
	if err := cli.CheckEtcdAccess(access); err != nil {
		t.Fatalf("its owner cannot use it either: %v", err)
	}
	if os.Geteuid() != 0 {
		if err := os.Chmod(key, 0); err != nil {
			t.Fatal(err)
		}
	} else {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		const nobody = 65534
		if _, err := unix.SetfsuidRetUid(nobody); err != nil {
			t.Fatal(err)
		}
		defer unix.SetfsuidRetUid(0)
	}
	if err := cli.CheckEtcdAccess(access); err == nil {
		t.Error("no word about a key that can't be read")
	}
}
