package releases

import (
	"context"
	"fmt"
	"reflect"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// TestRestartAsked_FromTheVersionBefore upgrades all boards of a fleet in the same second while a client writes. What
// the version before has put on the disks and tells in gossip is understood, and the other way round, as long as both
// run.
func TestRestartAsked_FromTheVersionBefore(t *testing.T) {
	limits := testtier.Timed(t)
	before := testbuild.Before(t)
	f, upgrade, rollBack := fleet.NewBetween(t, before, 4)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "4"), f.Boards()...)
	c := f.AwaitRoles("founded by the version before", f.Boards(), outside.Settled(3, 1))
	members, old := f.Members(c.Leader), f.Await("its name", f.Boards())[0].Board.Version
	w := f.Write(c.Voters...)
	upgrade()
	for _, b := range f.Boards() {
		f.Must(b, "agent", "service", "restart", "--no-wait")
	}
	f.Await("all are upgraded", f.Boards(), outside.Settled(3, 1), outside.Each(func(s outside.Status) error {
		if s.Board.Version == old || s.Board.RestartAsked != nil {
			return fmt.Errorf("%s runs %s and is to restart since %v", s.Board.Name, s.Board.Version,
				s.Board.RestartAsked)
		}
		return nil
	}))
	r := w.Stop()
	t.Logf("from %s, all at once: %v; errors: %q", old, r, r.Errors)
	limits.AtMost("the longest gap in writes", r.Gap, fleet.PutLimit+time.Second) // a retry within a second succeeds
	f.MustHaveHandedOver(c)
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(members))
	f.MustNeverHaveHeld(f.Boards()...)

	for _, b := range f.Boards() {
		b.PowerCut()
	}
	f.Return(f.Boards()...)
	f.Await("and after a power cut", f.Boards(), outside.Settled(3, 1))
	f.SameData(c.Leader)

	stored := readStored(f, false)
	w = f.Write(c.Voters...)
	rollBack()
	for _, b := range f.Boards() {
		// One after the other, so that the fleet runs mixed in between.
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		if _, stderr, code := b.Run(ctx, "service", "restart"); code != 0 {
			t.Errorf("board %d does not restart: %s", b.Index, stderr)
		}
		cancel()
		if s := f.Await("one more is rolled back", f.Boards(), outside.Settled(3, 1)); s[b.Index-1].Board.Version != old {
			t.Errorf("board %d runs %s", b.Index, s[b.Index-1].Board.Version)
		}
		mustHaveReadAll(f, b)
	}
	w.Stop()
	if now := readStored(f, false); !reflect.DeepEqual(now, stored) {
		t.Errorf("after the rollback the fleet has\n%s\nbefore it had\n%s", now, stored)
	}
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}
