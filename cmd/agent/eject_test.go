package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/placing"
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
		"standby":    {func(s *control.Status) { s.Board.Role = "standby" }, "etcd", exit.Refused, "is a standby"},
		"learner":    {func(s *control.Status) { s.Board.Role = "learner" }, "etcd", exit.Refused, "no voter runs"},
		"rotation":   {func(s *control.Status) { s.Fleet.Secret.Next = "0a" }, "etcd", exit.Refused, "rotate --finish"},
		"line break": {func(*control.Status) {}, "a\nExecStart=x", exit.BadUsage, "cannot hold"},
		"pattern":    {func(*control.Status) {}, "etcd*", exit.BadUsage, "cannot hold"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did, status := newTestApp(t), new(steps), healthy()
			c.edit(&status)
			a.asService(did, true)
			serveFake(t, a.runDir, &fakeAgent{status: []control.Status{status}})
			config := filepath.Join(a.runDir, "etc")
			if err := os.Mkdir(config, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.Rename(writeProfile(t, "lab"), placing.ProfilePath(config)); err != nil {
				t.Fatal(err)
			}
			out := filepath.Join(t.TempDir(), c.out)
			code, _, errs := a.do(t, "eject", "--yes", "--out", out)
			if code != c.code || !strings.Contains(errs, c.says) {
				t.Errorf("exit %d, want %d and %q: %s", code, c.code, c.says, errs)
			}
			if _, err := os.Lstat(out); err == nil || len(did.list()) > 0 {
				t.Errorf("the directory was made, or the service touched: %v", did.list())
			}
		})
	}
}
