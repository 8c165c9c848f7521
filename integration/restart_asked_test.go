package integration

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// TestRestartAsked_AllAtOnce asks all boards of a fleet to restart in the same second, as an upgrade does, while a
// client writes: one voter after the other goes, and who leads goes last.
func TestRestartAsked_AllAtOnce(t *testing.T) {
	f := fleet.NewAlone(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	before := f.Members(c.Leader)
	since := map[int]time.Time{}
	for i, s := range f.Await("before", f.Boards(), outside.Settled(3, 1)) {
		since[f.Boards()[i].Index] = s.Board.AgentSince
	}
	w := f.Write(c.Voters...)
	for _, b := range f.Boards() {
		f.Must(b, "agent", "service", "restart", "--no-wait")
	}
	f.Await("all restarted", f.Boards(), outside.Settled(3, 1), func(views []outside.Status) error {
		for i, s := range views {
			if b := f.Boards()[i]; !s.Board.AgentSince.After(since[b.Index]) || s.Board.RestartAsked != nil {
				return fmt.Errorf("%s runs since %v and is to restart since %v", s.Board.Name, s.Board.AgentSince,
					s.Board.RestartAsked)
			}
		}
		last := views[0]
		for i, s := range views {
			if f.Boards()[i] == c.Leader {
				last = s
			}
		}
		for _, s := range views {
			if s.Board.AgentSince.After(last.Board.AgentSince) {
				return fmt.Errorf("%s restarted after %s, which led", s.Board.Name, last.Board.Name)
			}
		}
		return nil
	})
	r := w.Stop()
	t.Logf("while all boards restarted: %v", r)
	if limit := fleet.PutLimit + time.Second; r.Gap > limit {
		t.Errorf("a write was not done for %v, a retry within a second should have done: %v", r.Gap, r.Errors)
	}
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(before))
	f.SameData(c.Leader)
}

// TestRestartAsked_FromTheVersionBefore upgrades all boards of a fleet in the same second while a client writes. What
// the version before has put on the disks and tells in gossip is understood, and the other way round, as long as both
// run.
func TestRestartAsked_FromTheVersionBefore(t *testing.T) {
	before := os.Getenv(fleet.Before)
	if before == "" {
		t.Skipf("%s names no agent of an earlier version; run: make upgrade", fleet.Before)
	}
	f, upgrade, rollBack := fleet.NewBetween(t, before, 4)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "4"), f.Boards()...)
	c := f.AwaitRoles("founded by the version before", f.Boards(), outside.Settled(3, 1))
	members, old := f.Members(c.Leader), f.Await("its name", f.Boards())[0].Board.Version
	record, err := c.Leader.ReadFile(fleet.StateDir + "board.json")
	if err != nil {
		t.Fatal(err)
	}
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
	t.Logf("from %s, all at once: %v", old, r)
	if limit := fleet.PutLimit + time.Second; r.Gap > limit {
		t.Errorf("a write was not done for %v: %v", r.Gap, r.Errors)
	}
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(members))
	f.MustNeverHaveHeld(f.Boards()...)

	for _, b := range f.Boards() {
		b.PowerCut()
	}
	f.Return(f.Boards()...)
	f.Await("and after a power cut", f.Boards(), outside.Settled(3, 1))
	f.SameData(c.Leader)

	if !bytes.Contains(record, []byte(`"sum"`)) {
		return // the first release reads only format 1
	}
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

// TestRestartAsked_WaitsForTheQuorum asks a voter that the others cannot do without.
func TestRestartAsked_WaitsForTheQuorum(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	boards.Vanish(c.Followers[0])
	on := fleet.Without(f.Boards(), c.Followers[0])
	f.Await("the others see that it is gone", on, outside.SeesAlive(2))
	runs := f.Await("it is known since when the agent runs", []*boards.Board{c.Followers[1]},
		settledHere)[0].Board.AgentSince
	f.Must(c.Followers[1], "agent", "service", "restart", "--no-wait")
	s := f.Await("it says what it waits for", []*boards.Board{c.Followers[1]}, outside.InState("restart/asked"))[0]
	if s.Board.AgentSince != runs {
		t.Error("it has restarted, and the cluster cannot have done without it")
	}
	f.Return(c.Followers[0])
	f.Await("it restarts once all are back", f.Boards(), outside.Settled(3, 0), func(views []outside.Status) error {
		for i, s := range views {
			if f.Boards()[i] == c.Followers[1] && !s.Board.AgentSince.After(runs) {
				return fmt.Errorf("it has not restarted")
			}
		}
		return nil
	})
}

func settledHere(views []outside.Status) error {
	if views[0].Board.Role != "voter" {
		return fmt.Errorf("it is a %s", views[0].Board.Role)
	}
	return nil
}
