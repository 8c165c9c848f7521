package clitest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/agenttest"
)

// BesideService returns the command on a board whose service has a profile and this status.
func (a *Harness) BesideService(t *testing.T, status control.Status) (*Harness, *Steps) {
	did := new(Steps)
	a.AsService(did, true)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{status}})
	config := filepath.Join(a.RunDir, "etc")
	if err := os.Mkdir(config, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(WriteProfile(t, "lab"), placing.ProfilePath(config)); err != nil {
		t.Fatal(err)
	}
	return a, did
}

// Steps are the effects of a command in the order in which they happened.
type Steps struct {
	mu   sync.Mutex
	done []string
}

func (s *Steps) Note(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.done = append(s.done, what)
}

func (s *Steps) List() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.done)
}

// AsService makes the agent of a test the one that the service runs.
func (a *Harness) AsService(s *Steps, enabled bool) {
	a.Service.Serves = func(context.Context, string) (bool, error) { return true, nil }
	a.Service.Disable = func(context.Context) (bool, error) {
		was := enabled
		if was {
			s.Note("disable")
		}
		enabled = false
		return was, nil
	}
	a.Service.Stop = func(context.Context) error { s.Note("stop"); return nil }
}
