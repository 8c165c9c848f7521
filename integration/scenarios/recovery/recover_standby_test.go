package recovery

import (
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/firststart"
	"muster/internal/testtier"
)

// TestRecover_TheStandbyOfTwo: when the only voter is dead, every output names the standby's snapshot in one command,
// and that command works.
func TestRecover_TheStandbyOfTwo(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, ReplaceAfter: fleet.ReplaceAfter})
	b := c.Standbys[0]
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	snapshot, _, _ := strings.Cut(f.Must(b, "agent", "snapshot", "save"), ":")
	f.Show("before the loss", b)
	boards.Vanish(c.Leader)

	command := "agent recover --from " + snapshot + " --gone " + c.Leader.Hostname
	f.Within(fleet.UntilReplaced).AwaitOutput(b, "status", command)
	f.Show("without the voter", b)
	f.AwaitOutput(b, "doctor", command)
	if _, said, code := b.Run(t.Context(), "recover", "--check"); code != 5 ||
		!strings.Contains(fleet.Unwrapped(said), command) {
		t.Errorf("recover --check: exit %d, %s", code, said)
	}
	f.Must(b, "sh", "-c", command+" --yes")
	f.MustHold(b, "key", "value")
}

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
