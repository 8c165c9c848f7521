package change

import (
	"testing"

	"muster/cmd/agent/internal/clitest"
)

func groupOf(a *clitest.Harness) *Group {
	return &Group{App: a.App, Service: a.Service, Power: a.Power}
}

func newTestApp(t *testing.T) *clitest.Harness {
	t.Helper()
	return clitest.ForGroup(t, groupOf)
}
