package identity

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestTwin gives two boards one identity on purpose, so that nobody can tell which is which.
func TestTwin(t *testing.T) {
	f := fleet.New(t, 4)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}
	one, other := f.Board(3), f.Board(4)
	f.Join(p.YAML(), f.Pick(1, 2)...)
	startAs := func(b *boards.Board) {
		b.WriteFile(fleet.ProfilePath, p.YAML(), 0o600)
		b.Start("join", "--profile", fleet.ProfilePath, "--foreground", "--identity", "the-same")
	}
	startAs(one)
	c := f.AwaitRoles("founded", f.Pick(1, 2, 3), outside.Settled(3, 0))
	before := f.Members(c.Leader)
	w := f.Write(c.Voters...)
	startAs(other)
	f.Await("both hold", []*boards.Board{one, other}, outside.HoldsIn("twin"))
	if len(fleet.Etcds(one)) != 1 || len(fleet.Etcds(other)) != 0 {
		t.Errorf("etcd runs %d times on the first, %d times on the second; want it to go on where it ran",
			len(fleet.Etcds(one)), len(fleet.Etcds(other)))
	}
	boards.Vanish(other)
	f.Await("the first goes on when the second is gone", f.Pick(1, 2, 3), outside.Settled(3, 0),
		outside.OneCluster(before.Cluster()), func(views []outside.Status) error {
			if slices.ContainsFunc(views, func(s outside.Status) bool { return s.Board.State == "twin" }) {
				return errors.New("still a twin")
			}
			return nil
		})
	f.AwaitMembers("as before", c.Leader, fleet.SameIDs(before), fleet.VotersAre(3),
		fleet.ListsOnly(f.Pick(1, 2, 3)...))
	w.Stop()
	f.MustKeep(0, f.Pick(1, 2, 3)...)
}

// copyFirst founds a fleet of boards without serial numbers, whose addresses are stable and locally administered. It
// switches a voter off, and starts a copy of its card in a fourth board.
func copyFirst(t *testing.T) (f *fleet.Fleet, c fleet.Roles, original, copied *boards.Board, id string) {
	f = fleet.New(t, 4)
	_, c = f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	original, copied = c.Followers[0], f.Board(4)
	id = f.Await("its ID", f.Pick(original.Index))[0].Board.ID
	original.PowerCut()
	copied.PowerCut()
	copied.InsertCard(original.CopyCard())
	f.Start(copied)
	return f, c, original, copied, id
}

// TestTwin_CopyRanTheMember: the original comes once the copy has acknowledged writes. It gets its ID back, and never
// starts the member with its older log.
func TestTwin_CopyRanTheMember(t *testing.T) {
	testtier.Long(t)
	f, c, original, copied, id := copyFirst(t)
	before := f.Members(c.Leader)
	f.Await("the copy votes", fleet.Without(f.Boards(), original), outside.Whole(3, 0))
	w := f.Write(c.Leader, copied)
	f.Start(original)
	seen := f.Await("two boards, one of them a standby", f.Boards(), outside.Whole(3, 1),
		outside.OneCluster(before.Cluster()))
	if own, other := seen[original.Index-1].Board.ID, seen[copied.Index-1].Board.ID; own != id || other == id {
		t.Errorf("the original is board %s and the copy %s, want the original alone to be %s", own, other, id)
	}
	w.Stop()
	if strings.Count(original.Log(), "starting etcd with its existing data") > 0 {
		t.Error("the original started the member with its older log")
	}
	f.MustHaveArchived(copied, 0, "clone")
	f.MustHaveArchived(original, 0, "twin")
	f.SameData(c.Leader)
}

// TestTwin_OneSerialNumberOnAllBoards follows the hint on boards whose boot loader gives them all the same serial number.
func TestTwin_OneSerialNumberOnAllBoards(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3, boards.WithSerials())
	for _, b := range f.Boards() {
		f.Must(b, "sh", "-c", "echo c0ffee42 >/sys/firmware/devicetree/base/serial-number")
	}
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3}.YAML(), f.Boards()...)
	f.Await("all are blocked", f.Boards(), outside.HoldsIn("twin"), outside.Reports("twin/undecided"),
		outside.Says("MUSTER_IDENTITY=NAME"))
	for _, b := range f.Pick(2, 3) {
		f.StopAgent(b)
		b.StartCommand("env", "MUSTER_IDENTITY="+b.Hostname, "agent", "run")
		f.Await("it has restarted", f.Pick(b.Index))
	}
	f.Await("they create their cluster", f.Boards(), outside.Settled(3, 0))
}
