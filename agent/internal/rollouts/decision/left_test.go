package decision

import (
	"slices"
	"testing"

	"muster/internal/rollout"
)

func TestBoardThatLeftIsNotAwaited(t *testing.T) {
	left := func(c *scene) {
		for i, p := range c.State.Peers {
			c.State.Peers[i].Left = p.ID == "s2"
		}
	}
	for name, edit := range map[string]edit{"off": off("s2"), "on": lagging("s2"), "older": older("s2")} {
		f := given("v1", edit, left)
		d := Decide(f)
		if p := f.Progress(d); slices.ContainsFunc(p.Boards,
			func(b rollout.BoardProgress) bool { return b.Name == "s2" }) {
			t.Errorf("%s: %+v", name, p.Boards)
		}
		if why := f.OrderProblem(d).Text(); why != "" {
			t.Errorf("%s: %s", name, why)
		}
	}
}
