package seats

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const anyZone = "tolerates the loss of 1 voter, or of any one zone"

func marginIs(text string) outside.Condition {
	return outside.Each(func(s outside.Status) error {
		if s.Margin.Text != text {
			return fmt.Errorf("the margin is %q, want %q", s.Margin.Text, text)
		}
		return nil
	})
}

// TestZones_EachLosesItsPower replaces no voter, so only an election can bring writes back.
func TestZones_EachLosesItsPower(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 6)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 6, Voters: 3,
		Zones: "{left: [board1, board2], right: [board3, board4], desk: ['*']}"})
	for zone := range slices.Chunk(f.Boards(), 2) {
		c := f.Within(agreed+fleet.Patience).AwaitRoles("spread", f.Boards(), outside.Settled(3, 3), marginIs(anyZone))
		w, before := f.Write(fleet.Without(c.Voters, zone...)...), f.Members(c.Leader)
		cut := time.Now()
		boards.Vanish(zone...)
		f.Eventually("writes go on", w.Reaches(w.Acknowledged()+fleet.Flow))
		t.Logf("the zone led: %v; longest gap %v", slices.Contains(zone, c.Leader), w.GapBetween(cut, time.Now()))
		w.Stop()
		f.Return(zone...)
		f.AwaitMembers("the same voters", c.Leader, fleet.SameIDs(before))
	}
}
