package seats

import (
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const dropsOut = " keeps dropping out"

func TestSeatFlapping_Power(t *testing.T) {
	testtier.Long(t)
	flap(t, func(b *boards.Board) { boards.Vanish(b) }, func(f *fleet.Fleet, b *boards.Board) { f.Return(b) })
}

func TestSeatFlapping_Cable(t *testing.T) {
	testtier.Long(t)
	flap(t, (*boards.Board).Unplug, func(_ *fleet.Fleet, b *boards.Board) { b.Plug() })
}

// flap takes the first leader away again and again, each time for far less than replace_after.
func flap(t *testing.T, off func(*boards.Board), on func(*fleet.Fleet, *boards.Board)) {
	boards.Require(t, map[string]string{"busybox": "busybox"})
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: time.Hour})
	weak, standby, w := c.Leader, c.Standbys[0], f.Write(c.Followers...)
	others, warning := fleet.Without(f.Boards(), weak), weak.Hostname+dropsOut
	for range 3 {
		f.Await("no warning yet", f.Boards(), outside.SaysNothingOf(dropsOut))
		off(weak)
		f.Await("it is gone", others, outside.SeesAlive(3))
		on(f, weak)
		f.Await("it is back", f.Boards(), outside.SeesAlive(4), outside.Settled(3, 1))
	}
	f.Await("all warn while it is on", f.Boards(), outside.Says(warning))
	f.Eventually("the page warns", fleet.PageShows(standby, "", new(string), warning))
	f.Eventually("a metric warns", fleet.PageShows(standby, "metrics", new(string),
		`muster_warning{warning="flapping"} 1`))
	out, _, _ := standby.Run(t.Context(), "doctor")
	if t.Log(out); strings.Count(out, dropsOut) != 1 || !strings.Contains(out, warning) {
		t.Error("doctor must name this board once, and no other")
	}
	out, _, _ = standby.Run(t.Context(), "status")
	t.Log(out)
	off(weak)
	f.Within(fleet.UntilReplaced).AwaitMembers("the standby has the seat", standby, votersWith(standby))
	f.MustHaveBeen("seat/flapping", others...)
	on(f, weak)
	f.Await("it stands by", f.Boards(), outside.Settled(3, 1), outside.MayFail(1), outside.Says(warning))
	f.AwaitMembers("listed", standby, fleet.ListsOnly(others...))
	w.Stop()
	f.SameData(standby)
}

func TestSeatFlapping_NotByReboots(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: time.Hour})
	before, both := f.Members(c.Leader), []*boards.Board{c.Followers[0], c.Standbys[0]}
	for range 4 {
		for _, b := range both {
			f.StopAgent(b)
			f.Await("it is gone", fleet.Without(f.Boards(), b), outside.SeesAlive(3))
			boards.Vanish(b)
			f.Return(b)
			f.Await("it is back", f.Boards(), outside.SeesAlive(4), outside.Settled(3, 1))
		}
	}
	f.Await("no warning", f.Boards(), outside.SaysNothingOf(dropsOut))
	f.AwaitMembers("the same members", c.Leader, fleet.SameIDs(before))
}
