package history

import (
	"fmt"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestReFlashed_WithAStandby has another board ready: whoever gets the seat, there are three voters in the end.
func TestReFlashed_WithAStandby(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	w := f.Write(c.Voters...)
	before := f.Members(c.Leader)
	b := c.Leader
	b.PowerCut()
	b.Wipe()
	f.Start(b)
	c = f.AwaitRoles("three voters and a standby", f.Boards(), outside.Settled(3, 1),
		outside.OneCluster(before.Cluster()))
	f.AwaitMembers("listed", c.Standbys[0], fleet.VotersAre(3), fleet.ListsOnly(c.Voters...),
		fleet.ClusterIs(before.Cluster()))
	w.Stop()
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}

// TestReflashed_StandbyEraImage puts the card of a voter back as it was when the board only stood by.
func TestReflashed_StandbyEraImage(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	w := f.Write(c.Voters...)
	b, dead := c.Standbys[0], c.Followers[0]
	image, life := b.CopyCard(), lifeOf(f, b)
	f.RemoveMember(dead, true) // a replacement would be due after a minute only
	on := fleet.Without(f.Boards(), dead)
	w.Follow(on...)
	c = f.AwaitRoles("the standby has the seat", on, outside.Settled(3, 0))
	before := f.Members(c.Leader)
	f.Eventually("they acknowledge more", w.Reaches(w.Acknowledged()+300))
	b.PowerCut()
	b.InsertCard(image)
	since := len(b.Log())
	f.Start(b)
	f.Await("it begins a new life", []*boards.Board{b}, inAnotherLife(life))
	f.Show("in its new life", on...)
	replaces(f, b, before, w)
	mustNeverRun(f, b, before.IDOf(b), since)
	f.MustHaveBeen("re-flashed", f.Boards()...)
}

// TestReFlashed_WithoutASerialNumber brings a voter back under a new board ID, at its old address.
func TestReFlashed_WithoutASerialNumber(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b := c.Followers[0]
	b.PowerCut()
	b.Wipe()
	b.ChangeMAC()
	b.WriteFile("/etc/machine-id", []byte("0123456789abcdef0123456789abcdef\n"), 0o444)
	f.Start(b)
	f.Insist(c.Leader, diagnosis.Prescribed(f, c.Leader, "gone/address-passed-on", "agent etcdctl"))
	f.Await("the new name votes, and the old one does not", f.Boards(), outside.Whole(3, 0),
		outside.Each(func(s outside.Status) error {
			for _, listed := range s.Boards {
				if listed.Alive != (listed.Role == "voter") {
					return fmt.Errorf("it lists %+v", listed)
				}
			}
			return nil
		}))
	t.Log(f.Must(c.Leader, "agent", "status"))
	f.Insist(c.Leader, diagnosis.Prescribed(f, c.Leader, "gone/address-passed-on", "agent forget"))
	f.Await("the old name is gone", f.Boards(), fleet.ListsAsOff(nil), diagnosis.Lacks("address/shared"))
	diagnosis.Await(f.Within(fleet.UntilTold), "that all is well", f.Boards(), diagnosis.Count("broken", 0))
}
