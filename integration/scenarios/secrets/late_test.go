package secrets

import (
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestLate_BlankBoardsWithTheFirstProfile brings three blank boards to a fleet whose secret was changed twice since
// their profile was written. They are enough to found a cluster of their own, and follow instead.
func TestLate_BlankBoardsWithTheFirstProfile(t *testing.T) {
	f := fleet.New(t, 6)
	old, late := f.Pick(1, 2, 3), f.Pick(4, 5, 6)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, old...)
	before := f.Members(c.Leader)
	for range 2 {
		f.ChangeSecret(c.Leader, "rotate", "--yes")
		f.ChangeSecret(c.Leader, "rotate", "--finish", "--yes")
	}
	p.Seeds = []string{late[0].Address()} // they find each other first
	f.Join(p.YAML(), late...)
	f.Await("they stand by", f.Boards(), outside.Settled(3, 3), outside.SecretIs("settled"),
		outside.OneCluster(before.Cluster()))
	f.MustHaveBeen("late", late...)
	for _, b := range late {
		if strings.Contains(b.Log(), "the boards agreed on a bootstrap plan") && !strings.Contains(b.Log(), before.Cluster()) {
			t.Errorf("board %d has founded another cluster", b.Index)
		}
	}
	f.MustNeverHaveHeld(f.Boards()...)
}

// TestLate_StandbyThatWasOff leaves a standby behind, after two minutes. It has the former secret on its disk, and
// hears no beacons: the profile does without multicast.
func TestLate_StandbyThatWasOff(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	seeds := []string{f.Board(1).Address(), f.Board(2).Address(), f.Board(3).Address()}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, NoMDNS: true, Seeds: seeds})
	before := f.Members(c.Leader)
	c.Standbys[0].PowerCut()
	f.Await("the others see that it is gone", c.Voters, outside.SeesAlive(3))
	go c.Leader.Run(t.Context(), "rotate", "--yes", "--timeout", "5m") // it waits as long as they do
	f.Within(3*time.Minute).Await("they go on without it", c.Voters, outside.SecretIs("next"))
	f.ChangeSecret(c.Leader, "rotate", "--finish", "--yes")
	f.Return(c.Standbys[0])
	f.Await("it follows", f.Boards(), outside.Settled(3, 1), outside.SecretIs("settled"),
		outside.OneCluster(before.Cluster()))
	f.MustHaveBeen("late", c.Standbys[0])
	f.MustNeverHaveHeld(f.Boards()...)
}
