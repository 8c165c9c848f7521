package recovery

import (
	"fmt"
	"slices"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

func TestLostQuorum(t *testing.T) {
	f := fleet.New(t, 3)
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	founded := f.Await("founded", f.Boards(), outside.Settled(3, 0))
	id := founded[0].ClusterID()
	f.Etcdctl(f.Board(1), "put", "written", "before")
	w := f.Write(f.Boards()...)

	last, gone := f.Board(1), f.Pick(2, 3)
	missing := []string{founded[1].Board.Name, founded[2].Board.Name}
	for _, b := range gone {
		b.PowerCut()
	}
	f.Await("the last one says that the quorum is lost, and who is missing", []*boards.Board{last},
		func(views []outside.Status) error {
			s := views[0]
			waits := slices.Sorted(slices.Values(s.Board.WaitsFor))
			switch {
			case s.Board.State != "lost-quorum" || s.Board.Why == "":
				return fmt.Errorf("want lost-quorum with a why: %v", s)
			case !slices.Equal(waits, missing):
				return fmt.Errorf("it waits for %q, want %q", waits, missing)
			case s.Cluster.Quorum == nil || *s.Cluster.Quorum:
				return fmt.Errorf("quorum true or unknown: %v", s)
			case s.Members != nil:
				return fmt.Errorf("a list of %d members that nobody can have read: %v", len(s.Members), s)
			case !s.Cluster.Founded || s.ClusterID() != id || s.Board.Holding:
				return fmt.Errorf("want it to wait for cluster %s: %v", id, s)
			}
			return nil
		})
	if pids := fleet.Etcds(last); len(pids) != 1 {
		t.Errorf("its etcd does not run on: %v", last.Processes())
	}

	for _, b := range gone {
		f.Start(b)
	}
	f.Await("the others are back", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id),
		func(views []outside.Status) error {
			if s := views[0]; s.Board.State == "lost-quorum" {
				return fmt.Errorf("still: %v", s)
			}
			return nil
		})
	w.Stop()
	f.MustHold(last, "written", "before")
	f.MustNeverHaveHeld(f.Boards()...)
}

// TestLostQuorum_ALogCutShort takes the log of a fleet of one back to before the entry that makes its member a voter.
func TestLostQuorum_ALogCutShort(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	f.Etcdctl(b, "put", "written", "before")
	b.PowerCut()
	f.EditLog(b, func(data []byte, records []fleet.Record) []byte {
		clear(data[records[4].Begin:])
		return data
	})
	f.Start(b)
	f.Within(fleet.UntilTold).Await("it says what is wrong", f.Boards(), outside.Reports("data/only-voter"),
		outside.Says("is truncated", "etcd/member/snap/db"))
	f.Show("with a log that was cut short", b)
}
