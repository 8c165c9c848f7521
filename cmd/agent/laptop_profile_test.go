package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

func TestDefaultProfile(t *testing.T) {
	for _, c := range []struct{ has, command, cluster string }{
		{"", "status", ""},
		{"saved", "status", "saved"},
		{"saved variable", "status", "variable"},
		{"saved variable", "status --profile named", "named"},
		{"saved", "etcdctl get a", "saved"},
		{"saved", "reboot --all --yes", "saved"},
		{"saved", "profile apply named --yes", "saved"},
		{"", "profile apply named --yes", "named"},
		{"", "profile apply - --yes", "named"},
		{"saved idle-agent", "status", "saved"},
		{"saved typo", "status", ""},

		// Nothing changes on a board, whether or not its agent runs.
		{"saved variable installed", "status", ""},
		{"saved variable agent", "status", ""},
		{"saved variable data", "status", ""},
		{"installed", "profile apply named --yes", ""},
		{"installed", "status --profile named", "named"},

		// These have their own target.
		{"saved run-dir", "status", ""},
		{"saved", "--run-dir demo status", ""},
		{"saved", "etcdctl get a --endpoints 127.0.0.1:1", ""},
		{"saved endpoints", "etcdctl get a", ""},
		{"saved", "profile show named", ""},
		{"saved", "version", ""},
	} {
		t.Run(c.has+": "+c.command, func(t *testing.T) {
			t.Chdir(t.TempDir())
			a := newTestApp(t)
			a.Environ, a.Etcdctl = append(a.Environ, "HOME=."), func(_, _ []string) {}
			text, _ := os.ReadFile(laptopProfile(t, a))
			write := func(path, cluster string) string {
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				own := strings.Replace(string(text), "lab", cluster, 1)
				clitest.MustWrite(t, path, []byte(own))
				return own
			}
			newTestApp(t).OnLaptop(t, "owner new --no-passphrase")
			write("variable", "variable")
			a.Stdin = strings.NewReader(write("named", "named"))
			for what := range strings.FieldsSeq(c.has) {
				switch what {
				case "saved":
					write(".config/muster/profile.yaml", what)
				case "variable", "typo":
					a.Environ = append(a.Environ, "MUSTER_PROFILE="+what)
				case "run-dir":
					a.Environ = append(a.Environ, "MUSTER_CONFIG_DIR=")
				case "endpoints":
					a.Environ = append(a.Environ, "ETCDCTL_ENDPOINTS=127.0.0.1:1")
				case "installed":
					write(a.RunDir+"/etc/profile.yaml", what)
				case "data":
					write(a.RunDir+"/state/founding.json", what)
				case "agent":
					agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}})
				case "idle-agent":
					agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.NoProfile()}})
				}
			}
			_, _, errs := a.Do(t, strings.Fields(c.command)...)
			if c.cluster == "" {
				if a.Laptop.Fleet != nil {
					t.Errorf("went to the fleet %s", a.Laptop.Profile.Cluster)
				}
				return
			}
			if !strings.Contains(errs, "cluster "+c.cluster) || !strings.HasPrefix(a.FleetLine(), "Fleet: "+c.cluster) {
				t.Errorf("prompts begin with %q: %s", a.FleetLine(), errs)
			}
			if hint := a.Reader().Quoted("agent doctor"); strings.Contains(hint,
				"--profile") != (c.cluster == "named") {
				t.Errorf("a hint would say %s", hint)
			}
		})
	}
}

func TestApplyRefusesAnotherFleetsFile(t *testing.T) {
	a := newTestApp(t)
	own, other := laptopProfile(t, a), laptopProfile(t, a)
	// No board runs, so a command that is not refused ends when it looks for one.
	for args, want := range map[string]int{
		own:                           exit.NoAgent,
		other:                         exit.Refused,
		other + " --profile " + other: exit.NoAgent,
		other + " --profile " + own:   exit.NoAgent,
	} {
		a := newTestApp(t)
		a.Environ = append(a.Environ, "MUSTER_PROFILE="+own)
		a.CacheDir = func() (string, error) { return t.TempDir(), nil }
		if code, _, errs := a.Do(t, strings.Fields("profile apply --yes "+args)...); code != want {
			t.Errorf("%s: exit %d, want %d: %s", args, code, want, errs)
		}
	}
}
