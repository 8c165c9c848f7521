package backup

import (
	"testing"

	"muster/cmd/agent/internal/clitest"
)

func groupOf(a *clitest.Harness) *Group {
	return &Group{App: a.App, Etcdutl: a.Etcdutl}
}

func newTestApp(t *testing.T) *clitest.Harness {
	t.Helper()
	return clitest.ForGroup(t, groupOf)
}
