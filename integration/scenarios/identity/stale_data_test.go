package identity

import (
	"slices"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
)

// TestStaleData brings back a card of a cluster that the fleet had before all other boards were flashed again.
func TestStaleData(t *testing.T) {
	f := fleet.New(t, 4)
	old := f.Board(4)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	seen := f.AwaitRoles("the first cluster", f.Boards(), outside.Settled(3, 1))
	former := f.Members(seen.Leader).Cluster()
	if slices.Contains(seen.Standbys, old) {
		old = f.Board(3)
	}
	f.Etcdctl(old, "put", "of", "the first cluster")
	f.PowerCut()
	card := old.CopyCard()
	for _, b := range f.Boards() {
		b.Wipe()
	}
	rest := fleet.Without(f.Boards(), old)
	f.Join(p.YAML(), rest...)
	c := f.AwaitRoles("the second cluster", rest, outside.Settled(3, 0))
	id := f.Members(c.Leader).Cluster()
	if id == former {
		t.Fatalf("both are cluster %s", id)
	}
	w := f.Write(rest...)
	old.InsertCard(card)
	f.Join(p.YAML(), old)
	f.Await("the old card's board stands by", f.Boards(), outside.Settled(3, 1), outside.InCluster(id))
	f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(rest...), fleet.ClusterIs(id))
	w.Stop()
	f.MustHaveArchived(old, 0, "stale-data")
	f.MustHold(old, "of", "")
	f.MustKeep(0, rest...)
	f.MustNeverHaveHeld(rest...)
}
