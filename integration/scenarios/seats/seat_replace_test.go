package seats

import (
	"context"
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

// TestSeatReplace_StewardLosesPower cuts the leader's power between the removal of the dead voter and the promotion
// of the standby.
func TestSeatReplace_StewardLosesPower(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	dead, standby := c.Followers[0], c.Standbys[0]
	before := f.Members(standby)
	boards.Vanish(dead)
	f.Within(fleet.UntilReplaced).AwaitMembers("the dead voter is removed", c.Leader, fleet.ListsNot(dead))
	c.Leader.PowerCut()
	f.Start(c.Leader)
	on := fleet.Without(f.Boards(), dead)
	f.Await("three voters again", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("listed", standby, fleet.VotersAre(3), fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	w.Stop()
	f.MustNeverHaveHeld(on...)
	f.SameData(standby)
}

// TestSeatReplace_NotAfterAMainsCut switches all boards off and on again, one voter much later than the others.
func TestSeatReplace_NotAfterAMainsCut(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	before := f.Members(c.Leader)
	late := c.Followers[0]
	late.PowerCut() // first, so that no write in flight is in its log alone; that would be archived
	f.PowerCut()
	early := fleet.Without(f.Boards(), late)
	for _, b := range early {
		f.Start(b)
	}
	f.AwaitMembers("two of three voters are back", c.Leader, fleet.SameIDs(before))
	f.ThroughoutMembers("nobody is replaced", 10*time.Second, c.Leader, fleet.SameIDs(before))
	f.Start(late)
	f.Await("all are back", f.Boards(), outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("as they were", c.Leader, fleet.SameIDs(before), fleet.VotersAre(3), fleet.ListsOnly(c.Voters...))
	w.Stop()
	f.MustKeep(0, f.Boards()...)
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}

// TestSeatReplace_AVoterThatDoesNotVote has a voter whose agent is seen by all, and whose etcd by nobody.
func TestSeatReplace_AVoterThatDoesNotVote(t *testing.T) {
	testtier.Long(t)
	muted(t, func(f *fleet.Fleet, b *boards.Board) { dropAll(f, b, 2380) },
		func(f *fleet.Fleet, _ *boards.Board) { f.Heal() })
}

// TestSeatReplace_AVoterThatHangs has a voter whose etcd is stopped in the middle of what it does.
func TestSeatReplace_AVoterThatHangs(t *testing.T) {
	testtier.Long(t)
	muted(t, func(_ *fleet.Fleet, b *boards.Board) {
		for _, pid := range fleet.Etcds(b) {
			fleet.StopProcess(t, pid)
		}
	}, func(*fleet.Fleet, *boards.Board) {})
}

// muted keeps a voter's etcd from the others, while its agent gossips: the leader names it, and it loses its seat, but
// later than a board that nobody sees at all.
func muted(t *testing.T, begin, end func(*fleet.Fleet, *boards.Board)) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	quiet, standby := c.Followers[0], c.Standbys[0]
	before := f.Members(c.Leader)
	on := fleet.Without(f.Boards(), quiet)
	w.Follow(fleet.Without(c.Voters, quiet)...)
	cut := time.Now()
	begin(f, quiet)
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
	end(f, quiet)
	f.Await("it stands by", f.Boards(), outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	f.Show("at the end", f.Boards()...)
	w.Stop()
	f.MustHaveArchived(quiet, 0, "removed")
	f.MustKeep(0, on...)
	f.SameData(standby)
}

// dropAll makes the switch lose all that goes between one board and the others by a port, in both directions.
func dropAll(f *fleet.Fleet, b *boards.Board, port int) {
	f.T.Helper()
	for _, other := range fleet.Without(f.Boards(), b) {
		f.Drop(b.Index, other.Index, port)
		f.Drop(other.Index, b.Index, port)
	}
}

// TestSeatReplace_ABlindSteward blocks the gossip of the leader, so that it sees neither a standby nor who is gone.
func TestSeatReplace_ABlindSteward(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	before := f.Members(c.Leader)
	dead, blind, standby := c.Followers[0], c.Leader, c.Standbys[0]
	dropAll(f, blind, 7946)
	boards.Vanish(dead)
	on := fleet.Without(f.Boards(), dead)
	w.Follow(fleet.Without(c.Voters, dead)...)
	f.Within(fleet.UntilReplaced).AwaitMembers("the standby has the seat", standby, votersWith(standby))
	f.Show("when the standby has the seat", on...)
	f.AwaitMembers("listed", standby, fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	f.Heal()
	f.Await("all see each other", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()), outside.SeesAlive(3))
	w.Stop()
	f.MustKeep(0, on...)
	f.SameData(standby)
}

// TestSeatReplace_LeadershipThatMoves has no steward for as long as a voter may be missing.
func TestSeatReplace_LeadershipThatMoves(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	w := f.Write(c.Voters...)
	before := f.Members(c.Leader)
	dead, standby := c.Followers[0], c.Standbys[0]
	pair := []*boards.Board{c.Leader, c.Followers[1]}
	boards.Vanish(dead)
	w.Follow(pair...)
	on, moves, moved := fleet.Without(f.Boards(), dead), 0, time.Now()
	f.Within(fleet.UntilReplaced).Eventually("the standby has the seat", func(ctx context.Context) error {
		if time.Since(moved) >= fleet.ReplaceAfter/2 {
			moved, moves = time.Now(), moves+1
			f.MoveLeader(pair[moves%2], pair...)
		}
		list, err := fleet.ReadMembers(ctx, standby)
		if err != nil {
			return err
		}
		return votersWith(standby)(list)
	})
	t.Logf("leadership moved %d times", moves)
	if moves == 0 {
		t.Error("leadership never moved")
	}
	f.Await("three voters again", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.Show("at the end", on...)
	f.AwaitMembers("listed", standby, fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	w.Stop()
	f.MustKeep(0, on...)
	f.SameData(standby)
}
