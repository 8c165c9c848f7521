package identity

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestTwoClusters_UnwrittenYields founds twice by a profile whose `boards` is wrong, on both sides of a cut. The owner
// corrects the profile afterwards, and no more.
func TestTwoClusters_UnwrittenYields(t *testing.T) {
	testtier.Long(t)
	f, p, ids := foundTwice(t)
	f.Etcdctl(f.Board(1), "put", "written", "on the first")
	w := f.Write(f.Board(1)) // the second must stay unwritten
	f.Heal()
	p.Boards = 2
	f.Rejoin(p, f.Boards()...)
	f.Await("the second gives way", f.Boards(), outside.Settled(1, 1), outside.InCluster(ids[0]))
	w.Stop()
	f.AwaitMembers("listed", f.Board(2), fleet.VotersAre(1), fleet.ListsOnly(f.Board(1)), fleet.ClusterIs(ids[0]))
	f.MustHold(f.Board(2), "written", "on the first")
	f.MustHaveArchived(f.Board(2), 0, "two-clusters")
	f.MustKeep(0, f.Board(1))
}

// TestTwoClusters_MeetLater leaves the profile as it is: each side counts as many boards as it expects, and still
// must notice the other when the cut is healed.
func TestTwoClusters_MeetLater(t *testing.T) {
	testtier.Extended(t)
	f, _, ids := foundTwice(t)
	f.Etcdctl(f.Board(1), "put", "written", "on the first")
	w := f.Write(f.Board(1))
	f.Heal()
	f.Await("the second gives way", f.Boards(), outside.Settled(1, 1), outside.InCluster(ids[0]))
	w.Stop()
	f.MustHold(f.Board(2), "written", "on the first")
}

// TestTwoClusters_ByCommand has keys on both sides: both hold and go on, until the owner decides.
func TestTwoClusters_ByCommand(t *testing.T) {
	f, p, ids := foundTwice(t, boards.Cards())
	f.Etcdctl(f.Board(1), "put", "written", "on the first")
	f.Etcdctl(f.Board(2), "put", "written", "on the second")
	f.Heal()
	p.Boards = 2
	f.Rejoin(p, f.Boards()...)
	f.Await("both hold", f.Boards(), func(views []outside.Status) error {
		for i, s := range views {
			if s.Board.State != "two-clusters" || !s.Board.Holding || diagnosis.Command(s.Board.Steps, "agent yield") == "" ||
				s.ClusterID() != ids[i] {
				return fmt.Errorf("want it to hold with the command that decides: %v, hint %q", s, s.Board.Hint)
			}
		}
		return nil
	})
	for i, b := range f.Boards() {
		f.MustHold(b, "written", []string{"on the first", "on the second"}[i])
	}
	f.Must(f.Board(2), "agent", "yield", "--yes")
	f.Board(2).PowerCut()
	f.Start(f.Board(2))
	f.Await("the second has given up its own", f.Boards(), outside.Settled(1, 1), outside.InCluster(ids[0]))
	f.MustHold(f.Board(2), "written", "on the first")
	f.MustHaveArchived(f.Board(2), 0, "two-clusters")
	f.MustKeep(0, f.Board(1))
}

// TestTwoClusters_LateVoterFollows has one voter of the cluster that gives way off meanwhile. When it comes back
// nobody is left of its cluster who could tell it anything.
func TestTwoClusters_LateVoterFollows(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	f.Split(5)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 1, Voters: 1}
	rest, old := f.Pick(1, 2, 3, 4), f.Board(5)
	f.Join(p.YAML(), old)
	id := f.Await("a cluster of one", []*boards.Board{old}, outside.Settled(1, 0))[0].ClusterID()
	f.Etcdctl(old, "put", "written", "on the one")
	// The cluster of three must stay unwritten. The one is out of the writer's reach until the two meet.
	w := f.WriteTo(old, fleet.ClientURLs(f.Pick(5)))
	old.PowerCut()
	p.Boards, p.Voters, p.Seeds = 4, 3, []string{f.Board(1).Address()}
	f.Join(p.YAML(), rest...)
	c := f.AwaitRoles("a cluster of three that nobody writes to", rest, outside.Settled(3, 1))
	late := c.Followers[0]
	late.PowerCut()
	f.Heal()
	f.Join(p.YAML(), old)
	on := fleet.Without(f.Boards(), late)
	// Nobody here has seen the one's member run, so it first waits for boards that may have.
	f.Within(fleet.Vouching+fleet.Patience).Await("the cluster of three gave way", on, outside.Settled(3, 1),
		outside.InCluster(id))
	f.Start(late)
	f.Await("the late one follows", f.Boards(), outside.Settled(3, 2), outside.InCluster(id))
	w.Stop()
	f.MustHold(late, "written", "on the one")
	f.MustHaveArchived(late, 0, "")
}

// foundTwice founds a cluster of one on each of two boards of one fleet that do not see each other.
func foundTwice(t *testing.T, options ...boards.Option) (f *fleet.Fleet, p fleet.Profile, ids []string) {
	t.Helper()
	f = fleet.New(t, 2, options...)
	f.Split(2)
	p = fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 1, Voters: 1,
		Seeds: []string{f.Board(1).Address(), f.Board(2).Address()}}
	f.Join(p.YAML(), f.Boards()...)
	for _, b := range f.Boards() {
		ids = append(ids, f.Await("a cluster of one", []*boards.Board{b}, outside.Settled(1, 0))[0].ClusterID())
	}
	if ids[0] == ids[1] {
		t.Fatalf("both are cluster %s", ids[0])
	}
	return f, p, ids
}

// TestTwoClusters_AnOldCardThatWorks has a board on the network that founded a cluster of one with the fleet's own name
// and secret, as a card from a first trial does. Both were written to, so nobody can tell by itself which of the two is
// wanted; but the fleet must live as if the card were not there, and no write may end up on it.
func TestTwoClusters_AnOldCardThatWorks(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	f.Split(5)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 1, Voters: 1}
	rest, old := f.Pick(1, 2, 3, 4), f.Board(5)
	f.Join(p.YAML(), old)
	oldID := f.Await("the old card's own cluster", []*boards.Board{old}, outside.Settled(1, 0))[0].ClusterID()
	f.Etcdctl(old, "put", "written", "on the old card")
	old.PowerCut()

	p.Boards, p.Voters, p.Seeds = 4, 3, []string{f.Board(1).Address()}
	f.Join(p.YAML(), rest...)
	founded := f.Await("the fleet", rest, outside.Settled(3, 1))
	id := founded[0].ClusterID()
	if id == oldID {
		t.Fatalf("both are cluster %s", id)
	}
	var voters []*boards.Board
	var standby *boards.Board
	for i, s := range founded {
		if s.Board.Role == "voter" {
			voters = append(voters, rest[i])
		} else {
			standby = rest[i]
		}
	}

	f.Etcdctl(standby, "put", "written", "in the fleet")
	f.Heal()
	f.Join(p.YAML(), old)
	speaksOfBoth := func(views []outside.Status) error {
		for _, s := range views {
			if s.Board.State != "two-clusters" || !strings.Contains(s.Board.Why, id) ||
				!strings.Contains(s.Board.Why, oldID) {
				return fmt.Errorf("want two-clusters with %s and %s: %v", id, oldID, s)
			}
		}
		return nil
	}
	// Nobody here has seen the old card's member run, so it first waits for boards that may have.
	f.Within(fleet.Vouching+fleet.Patience).Await("the old card and the voters say which two clusters there are",
		append([]*boards.Board{old}, voters...), speaksOfBoth)

	for i, b := range voters {
		b.PowerCut()
		value := fmt.Sprintf("with voter %d off", i)
		f.Eventually("a write through the standby, "+value, f.Accepts(standby, "written", value))
		for _, other := range voters {
			if other != b {
				f.MustHold(other, "written", value)
			}
		}
		f.MustHold(old, "written", "on the old card")
		b.Start("run")
		f.Await("that voter is back", rest, outside.Settled(3, 1), outside.InCluster(id))
	}

	for _, b := range voters {
		b.PowerCut()
	}
	if _, _, code := standby.Run(t.Context(), "etcdctl", "--command-timeout", "3s", "put", "written",
		"without a quorum"); code == 0 {
		t.Error("a write was accepted while all voters of the fleet are off")
	}
	for _, b := range voters {
		b.Start("run")
	}
	f.Await("all voters come back beside the old card", rest, outside.Settled(3, 1), outside.InCluster(id))
	f.MustHold(standby, "written", "with voter 2 off")
	f.MustHold(old, "written", "on the old card")
}
