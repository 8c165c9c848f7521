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

// TestSeatAdd_TwoBoardsAsk has two boards come at the same moment for one free seat.
func TestSeatAdd_TwoBoardsAsk(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	first, late := f.Pick(1, 2, 3), f.Pick(4, 5)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, first...)
	w := f.Write(first...)
	gone := c.Followers[0]
	before := f.RemoveMember(gone, true)

	p.JoinOnly = true
	f.Join(p.YAML(), late...)
	there := append(fleet.Without(first, gone), late...)
	c = f.AwaitRoles("one of the two has the seat", there, outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(c.Voters...),
		fleet.ClusterIs(before.Cluster()))
	f.Return(gone)
	f.Await("the board that was removed stands by", f.Boards(), outside.Settled(3, 2),
		outside.OneCluster(before.Cluster()))
	f.AwaitMembers("still", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(c.Voters...))
	w.Stop()
	f.MustHaveArchived(gone, 0, "removed")
	f.MustNeverHaveHeld(f.Boards()...)
}

// TestSeatAdd_WaitsSilently replaces a card while the mains are off. etcd changes no membership before its members have
// been connected for 5 s, which is no fault: the leader's board says once what it waits for, and etcd's refusals stay
// out of the log.
func TestSeatAdd_WaitsSilently(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.PowerCut()
	c.Followers[0].Wipe()
	printed := f.Logged()
	for _, b := range f.Boards() {
		f.Start(b)
	}
	f.Await("three voters again", f.Boards(), outside.Settled(3, 0))
	said := 0
	for i, text := range f.LogsSince(printed) {
		for line := range strings.Lines(text) {
			if strings.Contains(line, " WRN ") && (strings.Contains(line, "rejecting") ||
				strings.Contains(line, "not enough")) {
				t.Errorf("board %d: %s", i+1, line)
			}
			if strings.Contains(line, "state=seat/add") && strings.Contains(line, "have been connected for 5s") {
				said++
			}
		}
	}
	if said != 1 {
		t.Errorf("what is waited for is said %d times", said)
	}
}
