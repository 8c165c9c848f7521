package history

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

const (
	// alone is how long boards are left without the one that knows more.
	alone = 15 * time.Second
)

// oldCard is a fleet, one of whose boards has got its card as it was before it acknowledged more. Everything is off.
type oldCard struct {
	*fleet.Fleet
	old     *boards.Board   // which it is
	ahead   *boards.Board   // the voter that has all that was acknowledged
	lagging *boards.Board   // the voter that was off meanwhile
	standby []*boards.Board // those that only looked on
	before  fleet.MemberList
	w       *fleet.Writer
}

// putBack makes one with three voters and so many standbys.
func putBack(t *testing.T, standbys int) oldCard {
	t.Helper()
	f := fleet.New(t, 3+standbys)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3 + standbys, Voters: 3})
	o := oldCard{f, c.Followers[0], c.Leader, c.Followers[1], c.Standbys, f.Members(c.Leader), f.Write(c.Voters...)}
	o.lagging.PowerCut()
	o.w.Follow(o.old, o.ahead)
	f.Eventually("two of three go on", o.w.Reaches(o.w.Acknowledged()+fleet.Flow))
	image := o.old.CopyCard()
	f.Eventually("they acknowledge more", o.w.Reaches(o.w.Acknowledged()+300))
	f.Throughout("the others take note of it", fleet.Witnessed, []*boards.Board{o.old, o.ahead}, outside.HasQuorum)
	f.PowerCut()
	o.old.InsertCard(image)
	o.w.Follow(c.Voters...)
	return o
}

// neverStarts watches over the old data: it must have been archived before etcd runs on the board. The check is made
// by what it returns, which waits until then.
func (o oldCard) neverStarts() (check func()) {
	done, started := make(chan struct{}), false
	ctx := o.T.Context()
	go func() {
		defer close(done)
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		for {
			pids := fleet.Etcds(o.old)
			if len(fleet.Archived(o.old)) > 0 {
				return
			}
			started = started || len(pids) > 0
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	}()
	return func() {
		o.T.Helper()
		o.Eventually("the old data is archived", func(context.Context) error {
			select {
			case <-done:
				return nil
			default:
				return fmt.Errorf("board %d has still what was put back, etcd ran on it: %v", o.old.Index, started)
			}
		})
		if started {
			o.T.Errorf("etcd ran on the old data of board %d", o.old.Index)
		}
	}
}

// heals wants the fleet to be whole again with nothing lost, the old member gone, and the board of use as any other.
func (o oldCard) heals() {
	o.T.Helper()
	c := o.AwaitRoles("three voters again", o.Boards(), outside.Settled(3, len(o.standby)),
		outside.OneCluster(o.before.Cluster()))
	o.Show("at the end", o.Boards()...)
	list := o.AwaitMembers("listed", o.ahead, fleet.VotersAre(3), fleet.ListsOnly(c.Voters...),
		fleet.ClusterIs(o.before.Cluster()))
	for _, m := range list.Members {
		if m.ID == o.before.IDOf(o.old) {
			o.T.Errorf("member %x, whose data is lost, is listed: %v", m.ID, list)
		}
	}
	o.w.Stop()
	o.SameData(o.ahead)
	o.MustHaveBeen("disk/older", o.old)
	o.MustHaveArchived(o.old, 0, "disk/older")
	o.MustKeep(0, fleet.Without(o.Boards(), o.old)...)
}

// TestDiskOlder_AnOlderCardIsPutBack has the board with the old card and one that was off meanwhile come back first:
// two of three, who together lack what was acknowledged.
func TestDiskOlder_AnOlderCardIsPutBack(t *testing.T) {
	o := putBack(t, 0)
	check := o.neverStarts()
	o.w.MustNeverSucceed(func() {
		o.Start(o.old)
		o.Start(o.lagging)
		o.Await("the old one asks for the one that may know more", []*boards.Board{o.old},
			outside.WaitsFor(o.ahead.Hostname))
		o.Show("while the third is off", o.old, o.lagging)
		o.Throughout("it goes on asking", alone, []*boards.Board{o.old}, outside.WaitsFor(o.ahead.Hostname))
	})
	o.Start(o.ahead)
	check()
	o.Show("when the third is back", o.Boards()...)
	o.heals()
}

// TestDiskOlder_AStandbyRemembers has a board that never was a member tell of it, while the one that has the data is
// off.
func TestDiskOlder_AStandbyRemembers(t *testing.T) {
	testtier.Extended(t)
	o := putBack(t, 1)
	check := o.neverStarts()
	const span = 2 * time.Minute // longer than any board waits for others that may know more
	o.w.MustNeverSucceed(func() {
		for _, b := range append(o.standby, o.old, o.lagging) {
			o.Start(b)
		}
		holds := outside.All(outside.HoldsIn("disk/older"), outside.WhySays(o.standby[0].Hostname))
		o.Await("it holds, and says who remembers more", []*boards.Board{o.old}, holds)
		o.Show("while only the standby knows", o.Boards()...)
		o.Throughout("it goes on holding", span, []*boards.Board{o.old}, holds)
	})
	o.Start(o.ahead)
	check()
	o.heals()
}

// TestDiskOlder_AllVotersByTheHint puts old cards into all voters, and follows the hints to a cluster that has all that
// is on those cards.
func TestDiskOlder_AllVotersByTheHint(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	keeper, voter := c.Standbys[0], c.Leader
	f.Etcdctl(voter, "put", "early", "kept")
	snapshot, _, _ := strings.Cut(f.Must(keeper, "agent", "snapshot", "save"), ":")
	f.Etcdctl(voter, "put", "late", "kept")
	var putBack []func()
	for _, b := range c.Voters {
		image := b.CopyCard()
		putBack = append(putBack, func() { b.InsertCard(image) })
	}
	f.Etcdctl(voter, "put", "last", "lost")
	f.Throughout("the others take note of it", fleet.Witnessed, f.Boards(), outside.HasQuorum)
	f.PowerCut()
	for _, insert := range putBack {
		insert()
	}
	f.Start(keeper)
	for _, b := range c.Voters {
		f.Start(b)
	}
	f.Await("the way on", c.Voters, outside.HoldsIn("disk/older"), outside.Reports("log/older-voters-on"),
		outside.Advises("agent yield"))
	for _, b := range c.Voters {
		f.Must(b, "agent", "yield", "--yes")
	}
	f.Await("how to recover", c.Voters, outside.Advises("agent recover --from "+snapshot))
	f.Insist(keeper, "agent recover --yes --from "+snapshot)
	f.AwaitRoles("all are back", f.Boards(), outside.Settled(3, 1))
	f.MustHold(voter, "early", "kept")
	f.Insist(voter, f.Prescribed(voter, "on "+voter.Hostname, "agent restore")+" --yes")
	f.MustHold(voter, "late", "kept")
}

// TestDiskOlder_MovedWhileItRuns moves to another disk without stopping the service first. etcd then writes to the
// directory that the owner is about to delete. The only voter must keep all writes if the owner follows the hint.
func TestDiskOlder_MovedWhileItRuns(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	f.Must(b, "sh", "-c", "cd /var/lib && cp -a muster ssd && mv muster muster.old && mv ssd muster")
	f.Await("it warns", f.Boards(), outside.Reports("disk/replaced"))
	f.Etcdctl(b, "put", "later", "kept")
	f.StopAgent(b)
	f.Must(b, "sh", "-c", "cd /var/lib && rm -r muster/etcd && cp -a muster.old/etcd muster/ && rm -r muster.old")
	f.Start(b)
	f.Await("it is well", f.Boards(), outside.Settled(1, 0), diagnosis.Lacks("disk/replaced"))
	f.MustHold(b, "later", "kept")
}
