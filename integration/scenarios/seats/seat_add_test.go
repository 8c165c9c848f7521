package seats

import (
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestSeatAdd_OneGrowsToThree raises `voters`. The one voter has the new profile before the others are there, so that
// the growth itself, and not the restart of its agent, is what the writer sees.
func TestSeatAdd_OneGrowsToThree(t *testing.T) {
	limits := testtier.Timed(t)
	f := fleet.New(t, 3)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 1})
	id := f.Members(c.Leader).Cluster()
	for _, b := range c.Standbys {
		f.StopAgent(b)
	}
	p.Voters = 3
	f.Rejoin(p, c.Leader)
	// Its profile asks for more voters than its disk lists, so it waits for others who may know of them.
	f.Within(fleet.Vouching+fleet.Patience).Await("the one voter is back", c.Voters, outside.Settled(1, 0))
	w := f.Write(c.Leader)
	f.Join(p.YAML(), c.Standbys...)
	f.Await("three voters", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id))
	f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...), fleet.ClusterIs(id))
	w.StopWithoutFailures(limits)
	f.MustHaveBeen("seat/add", c.Leader)
	f.MustHaveBeen("seat/promote", c.Leader)
	f.MustHaveBeen("join/seated", c.Standbys[0])
	if strings.Contains(c.Leader.Log(), "user name is empty") {
		t.Error("a follower has forwarded a promotion, which access control refuses")
	}
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}

// TestSeatAdd_StewardLosesPower cuts the power of the one voter as soon as there is a learner beside it.
func TestSeatAdd_StewardLosesPower(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 1})
	id := f.Members(c.Leader).Cluster()
	w := f.Write(f.Boards()...)
	p.Voters = 3
	f.Rejoin(p, c.Leader)
	f.Rejoin(p, c.Standbys...)
	f.Poll(time.Millisecond, func() bool {
		return fleet.Exists(c.Standbys[0], fleet.WAL) || fleet.Exists(c.Standbys[1], fleet.WAL)
	})
	c.Leader.PowerCut()
	t.Logf("the steward has no power; logs: %v, %v", fleet.Exists(c.Standbys[0], fleet.WAL),
		fleet.Exists(c.Standbys[1], fleet.WAL))
	f.Start(c.Leader)
	f.Await("three voters", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id))
	f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...), fleet.ClusterIs(id))
	w.Stop()
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}
