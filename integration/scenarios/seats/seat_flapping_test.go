package seats

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestSeatFlapping_Power takes the first leader away again and again, each time for far less than replace_after.
func TestSeatFlapping_Power(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{"busybox": "busybox"})
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: time.Hour})
	weak, standby, w := c.Leader, c.Standbys[0], f.Write(c.Followers...)
	others, warning := fleet.Without(f.Boards(), weak), diagnosis.Warns("flapping", weak.Hostname)
	for range 3 {
		f.Await("no warning yet", f.Boards(), diagnosis.Lacks("flapping"))
		boards.Vanish(weak)
		f.Await("it is gone", others, outside.SeesAlive(3))
		f.Return(weak)
		f.Await("it is back", f.Boards(), outside.SeesAlive(4), outside.Settled(3, 1))
	}
	f.Await("all warn while it is on", f.Boards(), warning)
	fault := f.AwaitFinding(f.Pick(standby.Index), "flapping", weak).Text
	f.Eventually("the page warns", fleet.PageShows(standby, "", new(string), fault))
	f.Eventually("a metric warns", fleet.PageShows(standby, "metrics", new(string),
		`muster_warning{warning="flapping"} 1`))
	diagnosis.Must(f, standby, diagnosis.FindsAt("flapping", weak.Hostname))
	out, _, _ := standby.Run(t.Context(), "status")
	t.Log(out)
	boards.Vanish(weak)
	f.Within(fleet.UntilReplaced).AwaitMembers("the standby has the seat", standby, votersWith(standby))
	f.MustHaveBeen("seat/flapping", others...)
	f.Return(weak)
	f.Await("it stands by", f.Boards(), outside.Settled(3, 1), outside.MayFail(1), warning)
	f.AwaitMembers("listed", standby, fleet.ListsOnly(others...))
	w.Stop()
	f.SameData(standby)
}
