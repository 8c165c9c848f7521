package decision

import (
	"slices"
	"testing"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestBoardThatLeftIsNotAwaited(t *testing.T) {
	left := func(c *scene) {
		for i, p := range c.State.Peers {
			c.State.Peers[i].Left = p.ID == "s2"
		}
	}
	for name, edit := range map[string]edit{"off": off("s2"), "on": lagging("s2"), "unknown": unreported("s2")} {
		f := given("v1", edit, left)
		d := Decide(f)
		if p := f.Progress(d); slices.ContainsFunc(p.Boards,
			func(b rollout.BoardProgress) bool { return b.Name == "s2" }) {
			t.Errorf("%s: %+v", name, p.Boards)
		}
		if why := f.RequestProblem(d).Text(); why != "" {
			t.Errorf("%s: %s", name, why)
		}
	}
}

func TestLeaveProblem(t *testing.T) {
	for name, c := range map[string]struct {
		edit    edit
		refused bool
	}{
		"idle":             {all(), false},
		"waiting":          {all(wants(edition), heldBy("v1")), false},
		"changing":         {holds(rollout.Changing, edition), true},
		"in the gate":      {holds(rollout.Checking, edition), true},
		"with a package":   {holds(rollout.Checking, upgrade), true},
		"without a quorum": {all(holds(rollout.Checking, edition), noQuorum), false},
		"going back":       {holds(rollout.Back, edition), false},
		"halted":           {holds(rollout.Stuck, reboot), false},
	} {
		f := given("s1", c.edit)
		if why := f.LeaveProblem(Decide(f)).Text(); (why != "") != c.refused {
			t.Errorf("%s: %q", name, why)
		}
	}
}

func TestEjectedVoterIsNotCalledDown(t *testing.T) {
	ejected := all(off("v2"), onPeers(func(p *bootstrap.Peer) { p.Left = true }, "v2"))
	for want, edit := range map[string]edit{
		"the voter v2 is offline":                                     off("v2"),
		"the voter v2 has left the fleet but is still an etcd member": ejected,
		"the voter v2 is offline or its agent is not running":         unseen("v2"),
	} {
		if got := given("v1", edit).whyIndispensable(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
