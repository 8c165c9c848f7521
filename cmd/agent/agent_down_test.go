package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/systemd"
)

// TestUnfinishedHandoverIsReported asks a board whose agent has ended in the middle of an eject or an adoption.
func TestUnfinishedHandoverIsReported(t *testing.T) {
	reports := func(t *testing.T, a *clitest.Harness, command string, want bool) {
		t.Helper()
		_ = os.Remove(control.SocketPath(a.RunDir))
		for _, subcommand := range []string{"status", "doctor"} {
			asking := newTestApp(t)
			asking.Environ = a.Environ
			code, out, errs := asking.Do(t, subcommand)
			if said := strings.Join(strings.Fields(out+errs), " "); code == exit.Done ||
				strings.Contains(said, command) != want {
				t.Errorf("%s: exit %d, and %q is wanted: %v: %s", subcommand, code, command, want, said)
			}
		}
	}
	interrupted := func(t *testing.T) (a *clitest.Harness, out string) {
		a, _ = newTestApp(t).BesideService(t, agenttest.Healthy())
		a.Service.Stop = func(context.Context) error { return errors.New("signal: killed") }
		out = t.TempDir()
		a.Do(t, "eject", "--yes", "--out", out)
		return a, out
	}
	t.Run("until the board is joined", func(t *testing.T) {
		a, out := interrupted(t)
		reports(t, a, "agent eject --out "+out, true)
		a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
		a.Service.EnableStart = func(context.Context, bool) error { return nil }
		a.Daemon.Place = func(_, _, _ string) (bool, error) { return false, nil }
		if code, _, errs := a.Do(t, "join", "--no-wait", "--profile",
			clitest.WriteProfile(t, "lab")); code != exit.Done {
			t.Fatal(errs)
		}
		reports(t, a, "agent eject", false)
	})
	t.Run("not after a failure that has changed nothing", func(t *testing.T) {
		a, _ := newTestApp(t).BesideService(t, agenttest.Healthy())
		a.Service.Serves = func(context.Context, string) (bool, error) { return false, nil }
		if code, _, _ := a.Do(t, "eject", "--yes", "--out", t.TempDir()); code == exit.Done {
			t.Fatal("a board without data was ejected")
		}
		reports(t, a, "agent eject", false)
	})
	t.Run("an adoption", func(t *testing.T) {
		a := newTestApp(t)
		d, err := statedir.Open(filepath.Join(a.RunDir, "state"))
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		const resume = "agent adopt --profile lab.yaml --yes"
		if err := d.Handover().Begin(resume); err != nil {
			t.Fatal(err)
		}
		reports(t, a, resume, true)
	})
}

func TestMissingMountIsNamed(t *testing.T) {
	for hint, awaits := range map[string]bool{"starts automatically": true, "agent service start": false} {
		for command, words := range map[string][]string{
			"service status":         {"/var/lib/muster is not mounted", hint},
			"service status -o json": {`"missing_mount": "/var/lib/muster"`},
			"doctor -o json":         {"/var/lib/muster is not mounted", hint},
		} {
			a := newTestApp(t)
			a.Service.State = func(context.Context) (systemd.State, error) {
				return systemd.State{Load: "loaded", Active: "inactive", Sub: "dead", MissingMount: "/var/lib/muster",
					AwaitsMount: awaits}, nil
			}
			code, out, _ := a.Do(t, strings.Fields(command)...)
			for _, word := range words {
				if code == exit.Done || !strings.Contains(out, word) {
					t.Errorf("%s: exit %d, want a failure and %q:\n%s", command, code, word, out)
				}
			}
		}
	}
}
