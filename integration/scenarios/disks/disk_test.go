package disks

import (
	"context"
	"fmt"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// onDisk founds a fleet of which one follower has a disk of its own, with a writer on it.
func onDisk(t *testing.T) (f *fleet.Fleet, b *boards.Board, before fleet.MemberList, w *fleet.Writer) {
	t.Helper()
	f = fleet.NewWithDisks(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	return f, c.Followers[0], f.Members(c.Leader), f.Write(f.Boards()...)
}

// recovers wants the board to be the member that it was, with nothing archived.
func recovers(f *fleet.Fleet, b *boards.Board, before fleet.MemberList, w *fleet.Writer) {
	f.T.Helper()
	via := fleet.Without(f.Boards(), b)[0]
	f.Await("it is well again", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("the same member", via, fleet.SameIDs(before), fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...))
	w.Stop()
	f.MustKeep(0, f.Boards()...)
	f.SameData(via)
}

func TestDiskFull(t *testing.T) {
	f, b, before, w := onDisk(t)
	b.FillDisk()
	f.Await("it says that the disk is full", []*boards.Board{b}, outside.InState("disk/full"))
	f.AwaitFinding(f.Boards(), "disk/full", b)
	w.Follow(fleet.Without(f.Boards(), b)...)
	more := w.Acknowledged() + 50
	f.Eventually("the others go on", w.Reaches(more))
	b.FreeDisk()
	recovers(f, b, before, w)
}

func TestDiskReadOnly(t *testing.T) {
	f, b, before, w := onDisk(t)
	// ext4 may have answered the sync of an entry that it loses in the very moment of its failure, and a member that
	// lacks what it promised to have is damaged, not read-only.
	w.Stop()
	b.FailDisk()
	w = f.Write(fleet.Without(f.Boards(), b)...)
	f.Await("it says that the disk cannot be written", []*boards.Board{b}, outside.InState("disk/read-only"))
	f.AwaitFinding(f.Boards(), "disk/read-only", b)
	more := w.Acknowledged() + 50
	f.Eventually("the others go on", w.Reaches(more))
	b.PowerCut()
	f.Start(b)
	f.AwaitFinding(f.Boards(), "disk/errors", b)
	recovers(f, b, before, w)
}

// namedEverywhere waits until a board is in a row, and the status and the doctor of all boards say so. The warning
// of the other boards has no cause, so a word tells the faults apart there.
func namedEverywhere(f *fleet.Fleet, b *boards.Board, row, cause, word string) {
	f.T.Helper()
	f.Await("it names the cause", []*boards.Board{b}, outside.InState(row), outside.Reports(cause))
	f.Await("the others name it", fleet.Without(f.Boards(), b), diagnosis.Warns("disk/peer", b.Hostname, word))
	f.AwaitFinding(f.Boards(), row, b)
}

func TestDiskFull_AtTheStart(t *testing.T) {
	testtier.Long(t)
	f, b, before, w := onDisk(t)
	b.PowerCut()
	b.PowerOn()
	b.FillDisk()
	f.Start(b)
	namedEverywhere(f, b, "disk/full", "disk/no-blocks", "full")
	b.FreeDisk()
	recovers(f, b, before, w)
}

// TestDiskHangs freezes the leader's disk, and then a follower's as well.
func TestDiskHangs(t *testing.T) {
	testtier.Long(t)
	limits := testtier.Timed(t)
	f := fleet.NewWithDisks(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before, w := f.Members(c.Leader), f.Write(c.Followers...)
	noBlame := outside.SaysNothingOf("firewall", "port", "MTU")

	c.Leader.HangDisk()
	hung := time.Now()
	f.Eventually("the others go on", w.Reaches(w.Acknowledged()+10))
	limits.AtMost("until writes went on without the leader's disk", time.Since(hung), 15*time.Second)
	namedEverywhere(f, c.Leader, "disk/hangs", "disk/hangs", "not responding")
	t.Logf("all boards said so after %v", time.Since(hung))
	f.Eventually("its own clients are served by the others", f.Accepts(c.Leader, "key", "value"))
	f.Throughout("nobody blames the network", 20*time.Second, f.Boards(), noBlame, outside.Says("not responding"))
	f.Eventually("nor does the doctor", func(ctx context.Context) error {
		if fleet.Diagnosed(c.Followers[:1], "firewall")(ctx) == nil {
			return fmt.Errorf("the doctor of %s speaks of a firewall", c.Followers[0].Hostname)
		}
		return diagnosis.Doctor(f.Boards(), diagnosis.Blames(c.Leader, "disk/hangs"))(ctx)
	})

	c.Followers[0].HangDisk()
	f.Await("the last voter knows why it has no quorum", c.Followers[1:], outside.InState("lost-quorum"),
		outside.Reports("quorum/disks"), noBlame)
	c.Followers[0].ResumeDisk()
	c.Leader.ResumeDisk()
	recovers(f, c.Leader, before, w)
}
