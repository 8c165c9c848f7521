package backup

import (
	"testing"

	"muster/agent/control"
)

func TestEarlierRecoveryOver(t *testing.T) {
	status := func(agentRun, state, cluster string, generation uint64) control.Status {
		return control.Status{Board: control.Board{AgentRun: agentRun, State: state},
			Cluster: control.Cluster{ID: &cluster, Generation: &generation, Quorum: new(true)},
			Boards:  []control.BoardSeen{{Name: "pi-1", Alive: true, State: &state, ClusterID: &cluster}}}
	}
	building := status("first", "recover", "old", 1)
	for name, c := range map[string]struct {
		after           control.Status
		over, cancelled bool
	}{
		"it continues":                   {building, false, false},
		"the new cluster works":          {status("first", "restart", "new", 2), true, false},
		"the old ID is shown for a time": {status("first", "restart", "old", 2), true, false},
		"it was cancelled":               {status("first", "restart", "old", 1), true, true},
		"a new agent has yet to resume":  {status("second", "restart", "old", 1), false, false},
	} {
		p := earlierProgress(building)
		if over := p.earlierOver(sentRecovery("", building), c.after); over != c.over || p.calledOff != c.cancelled {
			t.Errorf("%s: over %t, cancelled %t", name, over, p.calledOff)
		}
	}
}
