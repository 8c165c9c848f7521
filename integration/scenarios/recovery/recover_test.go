package recovery

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestRecover_TwoOfThreeReFlashed: two voters lose their cards at once. On request, the third makes a new cluster that
// has every acknowledged write; the others follow by themselves.
func TestRecover_TwoOfThreeReFlashed(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	w := f.Write(c.Voters...)
	before := f.Members(c.Leader).Cluster()
	left := c.Leader
	if _, why, code := left.Exec(t.Context(), "agent", "recover", "--yes"); code != 5 ||
		!strings.Contains(why, "has a quorum") {
		t.Errorf("while the cluster works: exit code %d, %s", code, why)
	}
	for _, b := range c.Followers {
		b.PowerCut()
	}
	for _, b := range c.Followers {
		b.Wipe()
		f.Start(b)
	}
	f.Await("it is said that the quorum does not come back", f.Pick(left.Index), outside.InState("lost-quorum"))
	f.Show("with the data of two of three voters gone", left)
	t.Log(f.MayRecover(left))
	t.Log(f.Must(left, "agent", "recover", "--yes"))
	c = f.AwaitRoles("three voters and a standby", f.Boards(), outside.Settled(3, 1))
	if now := f.Members(c.Leader).Cluster(); now == before {
		t.Errorf("the cluster still has the ID %s", now)
	}
	more := w.Acknowledged() + 50
	w.Follow(c.Voters...)
	f.Eventually("writes go on", w.Reaches(more))
	w.Stop()
	f.SameData(c.Leader)
}

// TestRecover_TheNewestOfTwo: of five voters two have their data, and one of them was cut off when the last key was
// written. Whoever is asked, the other one makes the new cluster.
func TestRecover_TheNewestOfTwo(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 5})
	older, newest, lost := c.Followers[0], c.Followers[1], append(c.Followers[2:], c.Leader)
	older.Unplug()
	f.Eventually("a key is written without one board", f.Accepts(newest, "late", "value"))
	boards.Vanish(lost...)
	for _, b := range lost {
		b.Wipe()
	}
	f.Return(lost...)
	// Only now: the kernels of the lost boards may still have had the last write on its way to this one.
	f.Await("the newest waits for a leader", f.Pick(newest.Index), outside.InState("lost-quorum"))
	older.Plug()
	f.Await("both know that the quorum does not come back", f.Pick(older.Index, newest.Index),
		outside.InState("lost-quorum"), outside.Reports("quorum/disks-gone"))
	said := f.MayRecover(lost[0])
	// The last entries of both, the one that counts first.
	ends := regexp.MustCompile(`[0-9]+/[0-9]+`).FindAllString(said, 2)
	if t.Log(said); !strings.Contains(said, newest.Hostname+" will create a new cluster") ||
		!strings.Contains(said, older.Hostname+" (") || len(ends) != 2 || ends[0] == ends[1] {
		t.Errorf("want %s to make it, and %s named with an older entry", newest.Hostname, older.Hostname)
	}
	t.Log(f.Must(older, "agent", "recover", "--yes"))
	c = f.AwaitRoles("all five vote again", f.Boards(), outside.Settled(5, 0))
	f.MustHold(older, "late", "value")
	f.MustNeverHaveHeld(newest)
	f.SameData(c.Leader)
}

// TestRecover_FromASnapshot: all voters lose their cards at once. The standby has a copy of the data, and is the first
// member of the new cluster.
func TestRecover_FromASnapshot(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	f.Eventually("a key is written", f.Accepts(c.Leader, "key", "value"))
	keeper := c.Standbys[0]
	const reports = "/cards/postgresql/dumps/"
	ownReport := reports + keeper.Hostname
	f.Eventually("a board reports", f.Accepts(c.Leader, ownReport, "saved"))
	f.Eventually("so did one that no longer exists", f.Accepts(c.Leader, reports+"former", "saved"))
	name, _, _ := strings.Cut(f.Must(keeper, "agent", "snapshot", "save"), ":")
	if _, why, code := keeper.Exec(t.Context(), "agent", "recover", "--from", name, "--yes"); code != 5 ||
		!strings.Contains(why, "has a quorum") {
		t.Errorf("while the cluster works: exit code %d, %s", code, why)
	}
	for _, b := range c.Voters {
		b.PowerCut()
		b.Wipe()
	}
	for _, b := range c.Voters {
		f.Start(b)
	}
	f.Await("all know that the data is gone", f.Boards(), outside.HoldsIn("found/plan-knows-me-not"))
	f.Show("with the data of all voters gone", keeper)
	f.MayRecover(keeper, "--from", name)
	t.Log(f.Must(keeper, "agent", "recover", "--from", name, "--yes"))
	c = f.AwaitRoles("three voters and a standby", f.Boards(), outside.Settled(3, 1))
	f.MustHold(c.Leader, "key", "value")
	if left := f.Must(c.Leader, "agent", "etcdctl", "get", "--keys-only", "--prefix", reports); strings.TrimSpace(left) != ownReport {
		t.Errorf("the reports are %q, want only %s", left, ownReport)
	}
	f.SameData(c.Leader)
}

// TestRecover_TheGoneComeBack: of three voters one lost its card, and one is off and has the newest write. The owner
// takes that one for gone and goes on with the third. When it comes back after all, its old data is archived, and the
// write that only this data has can be written back.
func TestRecover_TheGoneComeBack(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	left, off, flashed := c.Leader, c.Followers[0], c.Followers[1]
	f.Etcdctl(left, "put", "deleted", "after the recovery, and so not lost")
	f.Etcdctl(left, "put", "changed", "before")
	f.Etcdctl(left, "put", "dropped", "before")
	f.SameData(left)
	left.Unplug()
	// The leader logs this write and never commits it. The recovery keeps it, at the revision that "late" has elsewhere.
	left.Exec(t.Context(), "timeout", "3", "agent", "etcdctl", "--endpoints", "https://"+left.Address()+":2379", "put",
		"unanswered", "value")
	f.Eventually("a key is written without one board", f.Accepts(off, "late", "value"))
	f.Etcdctl(off, "put", "changed", "late")
	f.Etcdctl(off, "del", "dropped")
	boards.Vanish(off)
	flashed.PowerCut()
	flashed.Wipe()
	f.Start(flashed)
	left.Plug()
	f.Await("the quorum is lost", f.Pick(left.Index), outside.SeesAlive(2), outside.InState("lost-quorum"))
	f.Eventually("the request is refused while one may have newer data", func(ctx context.Context) error {
		_, why, code := left.Exec(ctx, "agent", "recover", "--check")
		if code != 5 || !strings.Contains(why, "--gone") {
			return fmt.Errorf("exit code %d, %s", code, why)
		}
		return nil
	})
	f.Eventually("it was off for long enough", func(ctx context.Context) error {
		if _, why, code := left.Exec(ctx, "agent", "recover", "--check", "--gone", off.Hostname); code != 0 {
			return errors.New(why)
		}
		return nil
	})
	t.Log(f.Must(left, "agent", "recover", "--yes", "--gone", off.Hostname))
	f.Await("two are on, and one of them votes", f.Pick(left.Index, flashed.Index), outside.SeesAlive(2),
		outside.HasQuorum)
	now := f.Members(left).Cluster()
	before := len(fleet.ArchivedData(off))
	f.Etcdctl(left, "del", "deleted")
	f.Return(off)
	c = f.AwaitRoles("all three vote", f.Boards(), outside.Settled(3, 0), outside.OneCluster(now))
	f.MustHaveArchived(off, before, "stale-data")

	list := f.Must(off, "agent", "salvage")
	entry, _, _ := strings.Cut(strings.Split(list, "\n")[1], " ")
	if said := f.Must(off, "agent", "salvage", entry); !strings.Contains(said, `"late"`) ||
		!strings.Contains(said, "only in the old data") {
		t.Errorf("the archive is\n%s, and in its newest entry is\n%s", list, said)
	}
	_, restore, _ := f.MustReportLoss(off, "3 keys")
	t.Log(f.Must(off, "sh", "-c", restore+" --yes"))
	f.MustHold(left, "changed", "before")
	// The hint changes once no key is missing.
	_, restore, _ = f.MustReportLoss(off, "2 keys")
	f.Etcdctl(left, "put", "newer", "value")
	t.Log(f.Must(off, "sh", "-c", restore+" --yes"))
	f.MustHold(left, "changed", "late")
	f.MustHold(left, "dropped", "")
	f.MustHold(left, "newer", "value")
	f.Await("the report ends", f.Boards(), diagnosis.Lacks("lost-writes"))
	f.MustHold(left, "late", "value")
	f.MustHold(left, "deleted", "")
	w := f.Write(c.Voters...)
	f.Eventually("writes go on", w.Reaches(50))
	w.Stop()
	f.SameData(c.Leader)
}

// TestRecover_TwoGoneComeBack: the two that were declared gone have a quorum of the old cluster. They come back
// together, and nobody writes to that cluster any more.
func TestRecover_TwoGoneComeBack(t *testing.T) {
	testtier.Extended(t)
	f, left, off := declaredGone(t)
	now := f.Members(left).Cluster()
	f.Return(off...)
	f.Await("all three vote in the new cluster", f.Boards(), outside.Settled(3, 0), outside.OneCluster(now))
	for _, b := range off {
		f.MustHold(b, "key", "value")
		if log := b.Log(); strings.Count(log, "etcd is ready") != 2 {
			t.Errorf("%s has started etcd with its old data:\n%s", b.Hostname, log)
		}
	}
}

// TestRecover_OldOnesMeetFirst: the two that were declared gone come back where they see nobody else. They have a
// quorum of the old cluster, and are written to. When they meet the new one both go on, and say so, until the owner
// decides.
func TestRecover_OldOnesMeetFirst(t *testing.T) {
	testtier.Extended(t)
	f, left, off := declaredGone(t)
	f.Etcdctl(left, "put", "of", "the new one")
	f.Split(left.Index)
	f.Return(off...)
	f.Within(fleet.Vouching+fleet.Patience).Await("the old cluster works again", off, outside.HasQuorum)
	f.Etcdctl(off[0], "put", "of", "the old one")
	f.Heal()
	f.Await("all know of two clusters", f.Boards(), outside.InState("two-clusters"), outside.Advises("agent yield"))
	f.MustHold(left, "of", "the new one")
	f.MustHold(off[0], "of", "the old one")
	f.MustKeep(0, off...)
	for _, b := range off {
		t.Log(f.Must(b, "agent", "yield", "--yes"))
	}
	f.Await("all three are of the new cluster", f.Boards(), outside.Settled(3, 0))
	f.MustHold(off[0], "of", "the new one")
}

// declaredGone founds a fleet of three, takes two boards away with their data, and goes on with what the third has.
func declaredGone(t *testing.T) (f *fleet.Fleet, left *boards.Board, off []*boards.Board) {
	f = fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	left, off = c.Leader, c.Followers
	f.Eventually("a key is written", f.Accepts(left, "key", "value"))
	boards.Vanish(off...)
	f.Within(2*fleet.Patience).Eventually("they were off for long enough", func(ctx context.Context) error {
		if _, why, code := left.Exec(ctx, "agent", "recover", "--yes", "--gone", off[0].Hostname, "--gone",
			off[1].Hostname); code != 0 {
			return errors.New(why)
		}
		return nil
	})
	return f, left, off
}

// TestRecover_PowerCut cuts the power of the last board with data while it makes the new cluster. The next start
// finishes that, or the owner runs the command again.
func TestRecover_PowerCut(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	after := []time.Duration{400 * time.Millisecond}
	if testtier.IsLong() {
		after = []time.Duration{50, 150, 300, 600, 900, 1200, 1500, 2000}
		for i := range after {
			after[i] *= time.Millisecond
		}
	}
	for i, d := range after {
		left := c.Leader
		key := "round" + d.String()
		f.Eventually("a key is written", f.Accepts(left, key, "value"))
		for _, b := range c.Followers {
			b.PowerCut()
			b.Wipe()
			f.Start(b)
		}
		f.Await("the quorum is lost", f.Pick(left.Index), outside.InState("lost-quorum"))
		cut := time.AfterFunc(d, left.PowerCut)
		left.Exec(t.Context(), "agent", "recover", "--yes")
		cut.Stop()
		f.Eventually("its board is off", func(context.Context) error {
			if left.IsOn() && len(left.Processes()) > 0 {
				left.PowerCut()
			}
			return nil
		})
		f.Start(left)
		f.Eventually("it has a quorum, or its owner requests it again", func(ctx context.Context) error {
			s, err := fleet.View(ctx, left)
			if err == nil && s.Board.State == "lost-quorum" {
				left.Exec(ctx, "agent", "recover", "--yes")
			}
			return errors.Join(err, outside.HasQuorum([]outside.Status{s}))
		})
		c = f.AwaitRoles("three voters", f.Boards(), outside.Settled(3, 0))
		f.MustHold(c.Leader, key, "value")
		t.Logf("round %d: the power was cut %v after the request; archive: %v", i, d, fleet.Archived(left))
		if !slices.ContainsFunc(fleet.Archived(left), func(name string) bool {
			return strings.Contains(name, "recover")
		}) {
			t.Errorf("the old data is not in the archive")
		}
	}
}
