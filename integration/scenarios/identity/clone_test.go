package identity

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

// TestClone_BlankImage makes three cards from one on which an agent has run, alone.
func TestClone_BlankImage(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3, boards.WithSerials())
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}
	f.Join(p.YAML(), f.Board(1))
	f.Await("the first board waits for others", f.Pick(1), outside.InState("found/waiting"))
	f.PowerCut()
	image := f.Board(1).CopyCard()
	for _, b := range f.Pick(2, 3) {
		b.InsertCard(image)
	}
	for _, b := range f.Boards() {
		f.Start(b)
	}
	// Before there is nothing to write to, and no certificate to do it with.
	f.Eventually("a first write is taken", f.Accepts(f.Board(1), "written", "at once"))
	w := f.Write(f.Boards()...)
	seen := f.Await("one cluster of three boards", f.Boards(), outside.Settled(3, 0))
	ids := map[string]bool{}
	for _, s := range seen {
		ids[s.Board.ID] = true
	}
	if len(ids) != 3 {
		t.Errorf("board IDs %v: want three", ids)
	}
	f.AwaitMembers("listed", f.Board(1), fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...))
	w.Stop()
	f.MustHold(f.Board(3), "written", "at once")
	f.MustHaveBeen("clone", f.Pick(2, 3)...)
}

// copyOfVoter founds with three boards and puts a copy of a follower's card into the fourth. All boards that have a
// card of their own run; the fourth is off.
func copyOfVoter(t *testing.T, options ...boards.Option) (f *fleet.Fleet, c fleet.Roles,
	original, copied *boards.Board) {
	t.Helper()
	f = fleet.New(t, 4, options...)
	_, c = f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	original, copied = c.Followers[0], f.Board(4)
	original.PowerCut()
	copied.PowerCut()
	copied.InsertCard(original.CopyCard())
	f.Start(original)
	f.Await("the voter is back", f.Pick(1, 2, 3), outside.Settled(3, 0))
	return f, c, original, copied
}

func TestClone_MembersCard(t *testing.T) { copyOfMembersCard(t, boards.WithSerials()) }

// TestClone_MembersCardWithoutSerials has nothing to tell the two boards by but that the original lives.
func TestClone_MembersCardWithoutSerials(t *testing.T) {
	testtier.Long(t)
	copyOfMembersCard(t)
}

func copyOfMembersCard(t *testing.T, options ...boards.Option) {
	f, c, original, copied := copyOfVoter(t, options...)
	before := f.Members(c.Leader)
	w := f.Write(c.Voters...)
	ran := fleet.WatchEtcds(copied, 5*time.Millisecond)
	f.Start(copied)
	seen := f.Await("the copy stands by", f.Boards(), outside.Settled(3, 1), outside.OneCluster(before.Cluster()))
	if n := len(ran().PIDs); n != 0 {
		t.Errorf("etcd was started %d times on the copied data", n)
	}
	if seen[3].Board.ID == seen[original.Index-1].Board.ID {
		t.Errorf("both are board %s", seen[3].Board.ID)
	}
	f.AwaitMembers("as before", c.Leader, fleet.SameIDs(before), fleet.VotersAre(3), fleet.ListsOnly(c.Voters...))
	w.Stop()
	f.MustHaveArchived(copied, 0, "clone")
	f.MustKeep(0, c.Voters...)
	f.MustNeverHaveHeld(c.Voters...)
}

// TestClone_InALargeFleet has no serial numbers either: the copy must hear the original among many boards.
func TestClone_InALargeFleet(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, fleet.Large)
	copied := f.Board(fleet.Large)
	others := fleet.Without(f.Boards(), copied)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: len(others), Voters: 3}, others...)
	original, before := c.Followers[0], f.Members(c.Leader)
	original.PowerCut()
	copied.PowerCut()
	copied.InsertCard(original.CopyCard())
	f.Start(original)
	f.Await("the voter is back", others, outside.Settled(3, len(others)-3))
	ran := fleet.WatchEtcds(copied, 5*time.Millisecond)
	f.Start(copied)
	f.Await("the copy stands by", f.Boards(), outside.Settled(3, fleet.Large-3), outside.OneCluster(before.Cluster()))
	if n := len(ran().PIDs); n != 0 {
		t.Errorf("etcd was started %d times on the copied data", n)
	}
	f.MustHaveArchived(copied, 0, "clone")
}

// TestClone_Claimed moves the card of a voter to another board while the fleet has no quorum. Its owner keeps the data,
// but not before the board that the card was copied from is gone.
func TestClone_Claimed(t *testing.T) {
	testtier.Long(t)
	f, c, original, moved := copyOfVoter(t, boards.WithSerials())
	moved.GiveCard()
	before := f.Members(c.Leader)
	f.Etcdctl(c.Leader, "put", "written", "before")
	others := fleet.Without(c.Voters, original)
	for _, b := range others {
		b.PowerCut()
	}
	f.Start(moved)
	f.Await("it holds, and names both ways out", []*boards.Board{moved}, outside.HoldsIn("clone"),
		func(views []outside.Status) error {
			if hint := views[0].Board.Hint; strings.Contains(hint, "agent claim") ||
				diagnosis.Command(views[0].Board.Steps, "agent yield") == "" {
				return fmt.Errorf("the board that the card is from lives, and the hint is %q", hint)
			}
			return nil
		})
	refused := func(ctx context.Context, why string) error {
		_, stderr, code := moved.Run(ctx, "claim", "--yes")
		if code != 5 || !strings.Contains(stderr, why) {
			return fmt.Errorf("exit %d, want 5 because %q: %s", code, why, stderr)
		}
		return nil
	}
	f.Eventually("claim is refused while the ID lives elsewhere",
		func(ctx context.Context) error { return refused(ctx, "is running with the board ID that this data") })

	boards.Vanish(original)
	f.Await("its hint names the command that keeps the data", []*boards.Board{moved},
		outside.Advises("agent claim", "agent yield"))
	t.Log(f.Must(moved, "agent", "claim", "--yes"))
	moved.PowerCut()
	f.Start(moved)
	f.Start(others[0])
	on := []*boards.Board{moved, others[0]}
	// Both were off, and ask each other first whether their disks are as new as their members were.
	f.Within(fleet.Vouching+fleet.Patience).Await("two of three voters are a quorum", on, outside.HasQuorum,
		outside.Each(func(s outside.Status) error {
			if s.Board.Role != "voter" {
				return fmt.Errorf("no voter yet: %v", s)
			}
			return nil
		}))
	f.MustHold(moved, "written", "before")
	f.AwaitMembers("the same members", moved, fleet.SameIDs(before))
	f.MustKeep(0, on...)
	if err := refused(t.Context(), "already belongs to it"); err != nil {
		t.Error(err)
	}
}

// TestClone_DataMadeByHand starts an agent on a data directory that nobody but etcd knows of. Its cluster may be at
// work elsewhere, so no word may lead its owner to give it up.
func TestClone_DataMadeByHand(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	b.PowerCut()
	for _, name := range b.List(fleet.StateDir) {
		if name != "etcd" {
			b.Remove(fleet.StateDir + name)
		}
	}
	b.Remove(fleet.StateDir + "etcd/owner.json")
	f.Start(b)
	f.Await("it holds and says what that probably is", f.Boards(),
		outside.HoldsIn("clone"), outside.Reports("identity/hand-made"),
		outside.SaysNothingOf("yield"))
	f.Show("with data that somebody made by hand", b)
	if !fleet.Exists(b, "etcd/member/wal") {
		t.Error("the data is gone")
	}
	b.PowerCut()
	b.Remove(fleet.StateDir + "etcd")
	f.Start(b)
	f.Await("with the data moved back, the board founds as any other", f.Boards(), outside.HasQuorum)
}
