package cli

import (
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
)

// An onlooker has the cluster asked again only when the agent is elsewhere, or
// for another reason, than at the last status.
func TestSameReasons(t *testing.T) {
	s := agenttest.Healthy()
	same := control.Explanation{State: s.Board.State, Why: s.Board.Why, Since: s.Board.Since}
	state, why, since := same, same, same
	state.State, why.Why, since.Since = "lost-quorum", "another", agenttest.Now
	for _, c := range []struct {
		name string
		now  control.Explanation
		want bool
	}{{"same", same, true}, {"another row", state, false}, {"another reason", why, false}, {"again", since, false}} {
		runDir := agenttest.ShortDir(t)
		agenttest.Serve(t, runDir, &agenttest.Agent{Explanation: c.now})
		if got := sameReasons(t.Context(), control.NewClient(control.SocketPath(runDir)), s); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
	runDir := agenttest.ShortDir(t)
	if sameReasons(t.Context(), control.NewClient(control.SocketPath(runDir)), s) {
		t.Error("an agent that does not answer has the same reasons")
	}
}
