package addresses

import (
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestMovedAll_Majority moves two of three voters at once: the third alone is no quorum.
func TestMovedAll_Majority(t *testing.T) {
	m := newMover(t)
	m.Leader.SetAddress(fleet.Prefix("10.77.3.1/16"))
	m.Followers[0].SetAddress(fleet.Prefix("10.77.3.2/16"))
	m.settle()
	m.end()
}

// TestMovedAll_WhileOff is a lab that was switched off, carried to another network, and switched on.
func TestMovedAll_WhileOff(t *testing.T) {
	testtier.Long(t)
	m := newMover(t)
	m.switchOff()
	m.Move(fleet.Prefix("192.168.7.0/24"), m.Boards()...)
	for _, b := range m.Boards() {
		m.Start(b)
	}
	m.settle()
	m.Write(m.Voters...).Stop()
	m.end()
	m.MustHaveBeen("moved/all", m.Voters...)
	// Once more without a move: what was corrected stays so.
	m.PowerCut()
	for _, b := range m.Boards() {
		m.Start(b)
	}
	m.Await("back after a power cut of all", m.Boards(), outside.Settled(3, 1), outside.OneCluster(m.before.Cluster()))
	m.AwaitMembers("as before", m.Leader, fleet.SameIDs(m.before), fleet.ListsOnly(m.Voters...))
}
