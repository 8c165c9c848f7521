package seats

import (
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// comesBack wants a board that lost its membership to be a voter again, under another ID, and its data to be
// archived for the reason given; all others keep theirs.
func comesBack(f *fleet.Fleet, b *boards.Board, before fleet.MemberList, archived int, row string) {
	f.T.Helper()
	via := fleet.Without(f.Boards(), b)[0]
	f.Await("three voters again", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("the board under another ID", via, fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...),
		fleet.ClusterIs(before.Cluster()), fleet.NewMember(b, before))
	list := f.Members(via)
	for _, other := range fleet.Without(f.Boards(), b) {
		if list.IDOf(other) != before.IDOf(other) {
			f.T.Errorf("board %d became another member: %v, was %v", other.Index, list, before)
		}
	}
	f.MustHaveArchived(b, archived, row)
	f.MustHaveBeen(row, f.Boards()...)
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(via)
}

func TestRemoved_WhileOff(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	w := f.Write(f.Boards()...)
	b := c.Followers[0]
	before := f.RemoveMember(b, true)
	f.Return(b)
	comesBack(f, b, before, 0, "removed")
	w.Stop()
	if ended := fleet.Crashes(b.Log()); len(ended) > 0 {
		t.Errorf("its etcd was started and crashed: %q", ended)
	}
}

func TestRemoved_WhileRunning(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	w := f.Write(f.Boards()...)
	before := f.RemoveMember(c.Followers[0], false)
	comesBack(f, c.Followers[0], before, 0, "removed")
	w.Stop()
	if ended := fleet.Crashes(c.Followers[0].Log()); len(ended) > 1 {
		t.Errorf("its etcd was started again and crashed: %q", ended)
	}
}
