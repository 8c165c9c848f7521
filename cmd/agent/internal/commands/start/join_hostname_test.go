package start

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent"
	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

func profileWithPattern(t *testing.T) string {
	path := clitest.WriteProfile(t, "lab")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, append(text, "\nhostname: lab-{id}\n"...), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestJoinSaysThatItKeepsTheOwnersHostName(t *testing.T) {
	a := newTestApp(t)
	if err := os.WriteFile(filepath.Join(a.Service.Etc, "hostname"), []byte("kitchen\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	path := profileWithPattern(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.RunsWith(t, path)}})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error { return nil }
	code, out, errs := a.Do(t, "join", "--profile", path)
	if code != exit.Done || !strings.Contains(out, "is not applied, because this board's name kitchen") {
		t.Errorf("exit %d: %s%s", code, out, errs)
	}
}

func TestJoinForegroundSaysThatItSkipsThePattern(t *testing.T) {
	a := newTestApp(t)
	a.Daemon.RunAgent = func(context.Context, agent.Config) error { return nil }
	code, out, errs := a.Do(t, "join", "--foreground", "--profile", profileWithPattern(t))
	if code != exit.Done || !strings.Contains(out, "pattern lab-{id} is not applied, because --foreground") {
		t.Errorf("exit %d: %s%s", code, out, errs)
	}
}
