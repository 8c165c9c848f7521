package disks

import (
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// damages are what is done to the disk of a board that is off.
var damages = []struct {
	name string
	do   func(*fleet.Fleet, *boards.Board)
	// mends says that etcd may mend it by itself, so that the member need not become another one.
	mends bool
	row   string // else: what it is archived for; "": nothing is left to be archived
}{
	{"a flipped bit in the log", func(f *fleet.Fleet, b *boards.Board) { f.EditLog(b, fleet.FlipBit) }, false,
		"damaged"},
	{"a zeroed database", func(_ *fleet.Fleet, b *boards.Board) {
		b.Edit(fleet.StateDir+fleet.Database, func(data []byte) []byte { clear(data); return data })
	}, false, "damaged"},
	{"no log", func(_ *fleet.Fleet, b *boards.Board) { b.Remove(fleet.StateDir + fleet.WAL) }, false, "damaged"},
	{"no database", func(_ *fleet.Fleet, b *boards.Board) { b.Remove(fleet.StateDir + fleet.Database) }, false,
		"damaged"},
	{"no data at all", func(_ *fleet.Fleet, b *boards.Board) { b.Remove(fleet.StateDir + "etcd") }, false, ""},
	{"a torn tail", func(f *fleet.Fleet, b *boards.Board) { f.EditLog(b, fleet.TearLog) }, true, "damaged"},
	{"a lost tail", func(f *fleet.Fleet, b *boards.Board) { f.EditLog(b, fleet.CutLog) }, true, "damaged"},
}

// TestDamaged damages one voter after the other while a client writes; the others have the quorum.
func TestDamaged(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, ArchiveKeep: 100})
	w := f.Write(f.Boards()...)
	for _, damage := range damages {
		whole := false
		t.Run(damage.name, func(t *testing.T) {
			f := f.In(t)
			before, printed := f.Members(c.Leader), f.Logged()
			b := c.Followers[0]
			archived := len(fleet.ArchivedData(b))
			b.PowerCut()
			damage.do(f, b)
			f.Start(b)
			c = f.AwaitRoles("three voters again", f.Boards(), outside.Settled(3, 0),
				outside.OneCluster(before.Cluster()))
			list := f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...),
				fleet.ClusterIs(before.Cluster()))
			whole = true
			mended := list.IDOf(b) == before.IDOf(b)
			t.Logf("it came back as the same member: %v", mended)
			switch {
			case mended && !damage.mends:
				t.Errorf("it came back as member %x, with a log that is not whole", list.IDOf(b))
			case mended, damage.row == "":
				f.MustKeep(archived, b)
			default:
				f.MustHaveArchived(b, archived, damage.row)
			}
			f.MustNotHaveHeldSince(printed)
			f.SameData(c.Leader)
		})
		if !whole {
			t.FailNow() // what comes next would be of a fleet in an unknown state
		}
	}
	w.Stop()
}

// TestDamaged_MajorityByTheHint has no copy to put back, and follows the hints from the damage to a working cluster.
func TestDamaged_MajorityByTheHint(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Etcdctl(c.Leader, "put", "kept", "yes")
	f.PowerCut()
	for _, b := range c.Followers {
		b.Remove(fleet.StateDir + fleet.WAL)
	}
	for _, b := range f.Boards() {
		f.Start(b)
	}
	f.Await("the way on", c.Followers, outside.Reports("data/voters-damaged"),
		outside.Advises("agent yield"))
	for _, b := range c.Followers {
		f.Must(b, "agent", "yield", "--yes")
	}
	f.Await("how to recover", []*boards.Board{c.Leader}, outside.Reports("quorum/disks-gone"), outside.Advises("agent recover"))
	f.Insist(c.Leader, "agent recover --yes")
	f.Await("all are back", f.Boards(), outside.Settled(3, 0))
	f.MustHold(c.Followers[0], "kept", "yes")
}
