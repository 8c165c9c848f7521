package recovery

import (
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/firststart"
	"muster/internal/testtier"
)

// TestRecover_WhileAStandbyTakesASeat: the cluster that gave the seat is replaced before the standby has a log.
func TestRecover_WhileAStandbyTakesASeat(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	for n := 1; ; n++ {
		_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
		f.Eventually("a key is written", f.Accepts(c.Leader, "key", "value"))
		snapshot, _, _ := strings.Cut(f.Must(c.Leader, "agent", "snapshot", "save"), ":")
		gone, late := c.Followers[0], c.Standbys[0]
		f.RemoveMember(gone, true)
		f.Poll(time.Millisecond, func() bool { return firststart.Moments[0].Seen(late) })
		late.PowerCut()
		if !f.FirstStart(late).UnderWay() || fleet.Exists(late, fleet.WAL) {
			if n == firststart.Attempts {
				t.Fatalf("the power cut never fell into the first start, in %d attempts", n)
			}
			gone.Plug()
			f.StartOver()
			continue
		}
		f.Must(c.Leader, "agent", "recover", "--from", snapshot, "--replace", "--yes")
		f.Start(late)
		f.Within(2*fleet.Patience).AwaitMembers("the standby votes in the new cluster", c.Leader, fleet.VotersAre(3),
			fleet.Lists(late))
		f.MustHold(late, "key", "value")
		return
	}
}
