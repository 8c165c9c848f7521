package seats

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// TestSeatPromote_OnlyInSync has a new board that the leader cannot send anything to: it stays a learner until it can.
func TestSeatPromote_OnlyInSync(t *testing.T) {
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	w := f.Write(f.Pick(1, 2, 3)...)
	gone, late := c.Followers[0], f.Board(4)
	before := f.RemoveMember(gone, true)
	p.JoinOnly = true
	// Its etcd hears nothing of the leader's, from the first moment: it may be in sync within one.
	f.Drop(c.Leader.Index, late.Index, 2380)
	f.Join(p.YAML(), late)
	f.AwaitMembers("a learner", c.Leader, fleet.Learners(1))
	f.Poll(time.Millisecond, func() bool { return fleet.Exists(late, fleet.Database) })
	f.ThroughoutMembers("it stays one", 5*time.Second, c.Leader, fleet.Learners(1))
	f.Heal()
	on := append(fleet.Without(f.Pick(1, 2, 3), gone), late)
	f.Await("it is a voter", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	w.Stop()
}

// TestSeatStalled has the standby that is tried first unable to start etcd: another one gets the seat.
func TestSeatStalled(t *testing.T) {
	f := fleet.New(t, 5)
	p := fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3}
	_, c := f.Found(p)
	seen := f.Await("who stands by", c.Standbys, outside.InState("join/standby"))
	first := c.Standbys[0]
	if seen[1].Board.ID < seen[0].Board.ID {
		first = c.Standbys[1]
	}
	free := f.OccupyPort(first, "2380")
	w := f.Write(c.Voters...)
	gone := c.Followers[0]
	before := f.RemoveMember(gone, true)
	on := fleet.Without(f.Boards(), gone)
	second := fleet.Without(c.Standbys, first)[0]
	f.Within(2*fleet.Patience).AwaitMembers("the other standby has the seat", c.Leader, fleet.VotersAre(3))
	f.AwaitMembers("listed", c.Leader, fleet.ListsOnly(append(fleet.Without(c.Voters, gone), second)...),
		fleet.ClusterIs(before.Cluster()))
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	f.Await("the first one stands by", on, outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	w.Stop()
	f.MustHaveBeen("seat/stalled", on...)
	f.MustNeverHaveHeld(on...)
}

// agreed is how long all boards must have asked for fewer seats before one is taken away, and a little more.
const agreed = 70 * time.Second

// TestSeatSurplus_FiveShrinkToThree lowers `voters` on all boards.
func TestSeatSurplus_FiveShrinkToThree(t *testing.T) {
	f := fleet.New(t, 5)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 5})
	id := f.Members(c.Leader).Cluster()
	w := f.Write(f.Boards()...)
	p.Voters = 3
	f.Rejoin(p, append(c.Followers, c.Leader)...)
	f.Within(agreed+fleet.Patience).AwaitMembers("three voters", c.Leader, fleet.VotersAre(3))
	c = f.AwaitRoles("three voters and two standbys", f.Boards(), outside.Settled(3, 2), outside.OneCluster(id))
	f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(c.Voters...), fleet.ClusterIs(id))
	w.Stop()
	f.MustHaveBeen("seat/surplus", f.Boards()...)
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}

// TestSeatBetter_ByTheProfile excludes a voter by all profiles: the standby gets its seat, and it stands by.
func TestSeatBetter_ByTheProfile(t *testing.T) {
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	id, excluded := f.Members(c.Leader).Cluster(), c.Followers[0]
	w := f.Write(f.Boards()...)
	p.NeverVote = []string{excluded.Hostname}
	f.Rejoin(p, append(append(c.Standbys, c.Followers...), c.Leader)...)
	f.Within(agreed+fleet.Patience).Await("it stands by", []*boards.Board{excluded}, outside.InState("join/standby"))
	c = f.AwaitRoles("three others vote", f.Boards(), outside.Settled(3, 1), outside.OneCluster(id))
	w.Stop()
	f.MustHaveBeen("seat/better", f.Boards()...)
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}
