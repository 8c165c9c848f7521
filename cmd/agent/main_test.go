package main

import (
	"os"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/program"
)

// TestMain lets the test binary stand in for the agent.
func TestMain(m *testing.M) {
	if os.Getenv(clitest.FakeVariable) != "" {
		os.Exit(run())
	}
	os.Exit(m.Run())
}

// newTestApp has all groups of commands.
func newTestApp(t *testing.T) *clitest.Harness {
	t.Helper()
	a := clitest.New(t)
	a.Version, a.Commit = buildVersion(), commit
	a.Groups = func() []program.Group {
		return groups(a.App, effects{service: a.Service, daemon: a.Daemon, power: a.Power, etcdctl: a.Etcdctl,
			etcdutl: a.Etcdutl, serveEtcd: a.ServeEtcd, clockUnset: a.ClockUnset, nameTaken: a.NameTaken})
	}
	return a
}
