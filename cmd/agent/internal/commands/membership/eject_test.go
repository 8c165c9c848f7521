package membership

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

// TestEjectRefusesBeforeItTouchesAnything runs eject beside the service, in states that have nothing to hand over.
func TestEjectRefusesBeforeItTouchesAnything(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*control.Status)
		out  string
		code int
		says string
	}{
		"standby": {func(s *control.Status) { s.Board.Role = "standby" }, "etcd", exit.Refused, "is a standby"},
		"learner": {func(s *control.Status) { s.Board.Role = "learner" }, "etcd", exit.Refused,
			"not running as a voter"},
		"rotation":   {func(s *control.Status) { s.Fleet.Secret.Next = "0a" }, "etcd", exit.Refused, "rotate --finish"},
		"line break": {func(*control.Status) {}, "a\nExecStart=x", exit.BadUsage, "not allowed in"},
		"pattern":    {func(*control.Status) {}, "etcd*", exit.BadUsage, "cannot be used in"},
	} {
		t.Run(name, func(t *testing.T) {
			status := agenttest.Healthy()
			c.edit(&status)
			a, did := newTestApp(t).BesideService(t, status)
			out := filepath.Join(t.TempDir(), c.out)
			code, _, errs := a.Do(t, "eject", "--yes", "--out", out)
			if code != c.code || !strings.Contains(errs, c.says) {
				t.Errorf("exit %d, want %d and %q: %s", code, c.code, c.says, errs)
			}
			if _, err := os.Lstat(out); err == nil || len(did.List()) > 0 {
				t.Errorf("the directory was made, or the service touched: %v", did.List())
			}
		})
	}
}

func TestEjectLeavesOtherProgramsFilesAlone(t *testing.T) {
	for _, name := range []string{"pki/ca.key", "etcd.env"} {
		a, did := newTestApp(t).BesideService(t, agenttest.Healthy())
		out := t.TempDir()
		if err := os.MkdirAll(filepath.Dir(filepath.Join(out, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		clitest.MustWrite(t, filepath.Join(out, name), []byte("mine"))
		code, _, errs := a.Do(t, "eject", "--yes", "--out", out)
		if code != exit.BadUsage || !strings.Contains(errs, "already exists") || len(did.List()) > 0 {
			t.Errorf("%s: exit %d after %v: %s", name, code, did.List(), errs)
		}
	}
}

// TestEjectInterrupted wants to be told how to start the member, which is down in both cases.
func TestEjectInterrupted(t *testing.T) {
	t.Run("while the service stops", func(t *testing.T) {
		a, _ := newTestApp(t).BesideService(t, agenttest.Healthy())
		a.Service.Stop = func(context.Context) error { return errors.New("signal: interrupt") }
		code, _, errs := a.Do(t, "eject", "--yes", "--out", t.TempDir())
		if code != exit.Failed || !strings.Contains(errs, "Run the same command again") {
			t.Errorf("exit %d: %s", code, errs)
		}
	})
	t.Run("repeated after its output was lost", func(t *testing.T) {
		a, _ := newTestApp(t).BesideService(t, agenttest.Healthy())
		out := t.TempDir()
		unit := filepath.Join(out, "etcd-lab.service")
		if err := errors.Join(os.Mkdir(filepath.Join(out, "data"), 0o700), os.WriteFile(unit, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		advises := func(when string, want bool) {
			t.Helper()
			again := newTestApp(t)
			again.Environ = a.Environ
			code, _, errs := again.Do(t, "eject", "--yes", "--out", out)
			if code != exit.BadUsage || strings.Contains(errs, "systemctl enable --now "+unit) != want {
				t.Errorf("%s: exit %d: %s", when, code, errs)
			}
		}
		advises("beside an agent", false)
		if err := os.Remove(control.SocketPath(a.RunDir)); err != nil {
			t.Fatal(err)
		}
		advises("without an agent", true)
		if err := os.MkdirAll(filepath.Join(a.RunDir, "state", "etcd"), 0o700); err != nil {
			t.Fatal(err)
		}
		advises("beside a newer member", false)
	})
}

// TestEjectFinishesBetweenTwoDisks repeats an eject that was cut off while no copy of the data could start.
func TestEjectFinishesBetweenTwoDisks(t *testing.T) {
	a, _ := newTestApp(t).BesideService(t, agenttest.Healthy())
	a.Service.Serves = func(context.Context, string) (bool, error) { return false, nil }
	config, out, earlier := filepath.Join(a.RunDir, "etc"), t.TempDir(), t.TempDir()
	d, err := statedir.Open(filepath.Join(a.RunDir, "state"))
	if err != nil {
		t.Fatal(err)
	}
	b := statedir.Record{ID: "a",
		Life: statedir.NewLife()}
	if err := errors.Join(d.Keep(&b, b), d.Close(), os.Remove(control.SocketPath(a.RunDir)),
		placing.NoteEject(config, out), os.Mkdir(d.Path("etcd.ejected-"+b.Life), 0o700),
		os.Mkdir(filepath.Join(out, "data.part"), 0o700),
		os.Mkdir(filepath.Join(earlier, "data.part"), 0o700)); err != nil {
		t.Fatal(err)
	}
	// An earlier attempt has left half a copy elsewhere.
	if code, _, _ := a.Do(t, "eject", "--yes", "--out", earlier); code == exit.Done {
		t.Fatal("the copy of an earlier attempt was taken")
	}
	code, said, errs := a.Do(t, "eject", "--yes", "--out", out)
	if _, err := os.Stat(filepath.Join(out, "data")); code != exit.Done || err != nil ||
		!strings.Contains(said, "systemctl enable --now") || placing.Ejecting(config) != "" {
		t.Errorf("exit %d, %v: %s%s", code, err, said, errs)
	}
}

// TestEjectDisablesAStoppedServiceFirst: after a power cut its agent would keep the same command from finishing.
func TestEjectDisablesAStoppedServiceFirst(t *testing.T) {
	for hasData, want := range map[bool]string{true: "disable stop", false: ""} {
		a, did := newTestApp(t), new(clitest.Steps)
		a.AsService(did, true)
		a.Service.Serves = func(context.Context, string) (bool, error) { return false, nil }
		a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
		a.Global.StateDir = cli.DefaultStateDir
		touched, err := groupOf(a).retire(t.Context(), t.TempDir(), hasData)
		if got := strings.Join(did.List(), " "); err != nil || touched != hasData || got != want {
			t.Errorf("with data %t: %q, touched %t, %v", hasData, got, touched, err)
		}
	}
}
