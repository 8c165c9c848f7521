package seats

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

func TestSeatReplace_DeadFollower(t *testing.T) {
	replaceDead(t, func(c fleet.Roles) *boards.Board { return c.Followers[0] })
}

func TestSeatReplace_DeadLeader(t *testing.T) {
	testtier.Long(t)
	replaceDead(t, func(c fleet.Roles) *boards.Board { return c.Leader })
}

// replaceDead lets a voter vanish for good: a standby gets its seat, and what returns late stands by.
func replaceDead(t *testing.T, choose func(fleet.Roles) *boards.Board) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	dead, standby := choose(c), c.Standbys[0]
	before := f.Members(standby)
	boards.Vanish(dead)
	on := fleet.Without(f.Boards(), dead)
	cut := time.Now()
	f.Await("all know what comes next", on, outside.MayFail(0, dead.Hostname),
		outside.Foretells(standby.Hostname+" will replace "+dead.Hostname))
	f.Within(fleet.UntilReplaced).AwaitMembers("the standby has the seat", standby, votersWith(standby))
	if early := time.Since(cut); early < fleet.ReplaceAfter {
		t.Errorf("the voter lost its seat after %v already", early)
	}
	f.Await("three voters again", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()), outside.MayFail(1))
	f.AwaitMembers("listed", standby, fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	f.MustHaveBeen("seat/replace", on...)
	f.Return(dead)
	f.Await("the late one stands by", f.Boards(), outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("still", standby, fleet.VotersAre(3), fleet.ListsOnly(on...))
	w.Stop()
	f.MustHaveArchived(dead, 0, "removed")
	f.MustRemember(dead, "role/voter", "agent/started", "role/standby")
	f.MustKeep(0, on...)
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(standby)
}

// votersWith wants three voters, one of them at the board.
func votersWith(b *boards.Board) fleet.MemberCondition {
	return func(list fleet.MemberList) error {
		if err := fleet.VotersAre(3)(list); err != nil {
			return err
		}
		return fleet.NewMember(b, fleet.MemberList{})(list)
	}
}

// TestSeatReplace_AVoterThatHangs stops a voter's etcd while its agent gossips. The leader names it, and it loses its
// seat, but later than a board that nobody sees at all.
func TestSeatReplace_AVoterThatHangs(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	quiet, standby := c.Followers[0], c.Standbys[0]
	before := f.Members(c.Leader)
	on := fleet.Without(f.Boards(), quiet)
	w.Follow(fleet.Without(c.Voters, quiet)...)
	cut := time.Now()
	for _, pid := range fleet.Etcds(quiet) {
		fleet.StopProcess(t, pid)
	}
	f.Await("the leader names it", []*boards.Board{c.Leader}, outside.Says(quiet.Hostname))
	f.AwaitDoctor("which voter does not vote", on, quiet.Hostname)
	f.Show("before it loses its seat", f.Boards()...)
	f.AwaitMembers("it has its seat by then", c.Leader, fleet.SameIDs(before))
	f.Within(fleet.UntilReplaced).AwaitMembers("the standby has the seat", c.Leader, votersWith(standby))
	took := time.Since(cut)
	t.Logf("it lost its seat within %v, replace_after is %v", took.Round(time.Second), fleet.ReplaceAfter)
	if took < fleet.ReplaceAfter+fleet.ReplaceAfter/2 {
		t.Errorf("a voter whose agent is there lost its seat after %v already", took)
	}
	f.Await("the others are three voters", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("listed", standby, fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	f.MustHaveBeen("seat/replace", on...)
	f.Await("it stands by", f.Boards(), outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	f.Show("at the end", f.Boards()...)
	w.Stop()
	f.MustHaveArchived(quiet, 0, "removed")
	f.MustKeep(0, on...)
	f.SameData(standby)
}
