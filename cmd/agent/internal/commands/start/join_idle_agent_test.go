package start

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

// An agent that runs without a profile takes it as soon as it is there. One that does
// not run, or runs with another profile, is restarted.
func TestJoinLeavesAnAgentThatLooksForAProfile(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	waiting := agenttest.Founding()
	waiting.Fleet.Profile = "another"
	for name, c := range map[string]struct {
		status   []control.Status
		restarts bool
	}{
		"it looks for one":   {[]control.Status{agenttest.NoProfile(), agenttest.Founding()}, false},
		"it does not run":    {nil, true},
		"it has another one": {[]control.Status{waiting}, true},
	} {
		t.Run(name, func(t *testing.T) {
			a, restarts := newTestApp(t), []bool(nil)
			if c.status != nil {
				agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: c.status})
			}
			a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
			a.Service.EnableStart = func(_ context.Context,
				restart bool) error {
				restarts = append(restarts, restart)
				return nil
			}
			if code, _, errs := a.Do(t, "join", "--no-wait", "--profile", path); code != exit.Done {
				t.Fatalf("exit %d: %s", code, errs)
			}
			if !slices.Equal(restarts, []bool{c.restarts}) {
				t.Errorf("started with a restart: %v, want once %v", restarts, c.restarts)
			}
		})
	}
}

// Until an idle agent has read the file, it refuses every request with "this board has no profile".
func TestJoinWithoutWaitingEndsWhenTheAgentHasTheProfile(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: append(slices.Repeat([]control.Status{agenttest.NoProfile()}, 5), agenttest.Founding())})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error { return nil }
	if code, _, errs := a.Do(t, "join", "--no-wait", "--profile", clitest.WriteProfile(t, "lab")); code != exit.Done {
		t.Fatalf("exit %d: %s", code, errs)
	}
	if s, err := a.Client().Status(t.Context()); err != nil || s.Fleet == nil {
		t.Errorf("the next command finds the state %q: %v", s.Board.State, err)
	}
}

func TestJoinWithoutWaitingOutlastsAnUnansweredStatus(t *testing.T) {
	a := newTestApp(t)
	a.Global.RunDir = a.RunDir
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{agenttest.NoProfile(), agenttest.Founding()}, Unanswered: 1})
	groupOf(a).awaitPickup(t.Context(), time.Minute, func(line string) { t.Errorf("join said %q", line) })
	if s, err := a.Client().Status(t.Context()); err != nil || s.Fleet == nil {
		t.Errorf("the next command finds the state %q: %v", s.Board.State, err)
	}
}

func TestJoinWithoutWaitingSaysThatTheProfileStaysUnread(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.NoProfile()}})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error { return nil }
	code, out, errs := a.Do(t, "join", "--no-wait", "--timeout", "300ms", "--profile", clitest.WriteProfile(t, "lab"))
	if code != exit.Done || !strings.Contains(out, "The agent has not read the profile yet") {
		t.Errorf("exit %d: %s%s", code, out, errs)
	}
}

func TestJoinWithoutWaitingSaysThatTheAgentIsSilent(t *testing.T) {
	a, said := newTestApp(t), false
	a.Global.RunDir = a.RunDir
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Unanswered: math.MaxInt})
	if groupOf(a).awaitPickup(t.Context(), 0, func(string) { said = true }); !said {
		t.Error("join has ended without a word")
	}
}
