package database

import (
	"testing"

	"muster/cmd/agent/internal/clitest"
)

func groupOf(a *clitest.Harness) *Group { return &Group{App: a.App, Service: a.Service} }

func newTestApp(t *testing.T) *clitest.Harness {
	t.Helper()
	return clitest.ForGroup(t, groupOf)
}
