package founding

import (
	"fmt"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
)

func TestFoundWaiting_WrongSecret(t *testing.T) {
	f := fleet.New(t, 5)
	fleetOfFour, stranger := f.Pick(1, 2, 3, 4), f.Pick(5)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}
	f.Join(p.YAML(), fleetOfFour...)
	p.Secret = f.NewSecret()
	f.Join(p.YAML(), stranger...)

	id := f.Await("four boards with one secret", fleetOfFour, outside.Settled(3, 1))[0].ClusterID()
	saysWhy := outside.Reports("found/secret-differs")
	f.Await("the fifth board says why it stays out", stranger, saysWhy, outside.NothingFounded)
	diagnosis.Await(f.Within(fleet.UntilTold), "which board has another secret", fleetOfFour, diagnosis.Finds("secret", stranger[0].Address()))
	f.Throughout("it stays out", 4*time.Second, stranger, saysWhy, outside.NothingFounded, outside.SeesAlive(1))
	f.Throughout("the others do not mind", 2*time.Second, fleetOfFour, outside.Settled(3, 1), outside.SeesAlive(4),
		outside.OneCluster(id))
}

// TestFoundAgreeing_ABoardThatCannotWrite founds with as many boards as a plan needs, one of which has no room for
// its promise: there is no plan, and that board says why, until there is room.
func TestFoundAgreeing_ABoardThatCannotWrite(t *testing.T) {
	f := fleet.New(t, 3)
	full := f.Board(3)
	full.PowerCut()
	full.GiveDisk(200)
	full.PowerOn()
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}
	f.Join(p.YAML(), full)
	f.Await("the third board waits for the others", []*boards.Board{full}, outside.InState("found/waiting"))
	full.FillDisk()
	f.Join(p.YAML(), f.Pick(1, 2)...)
	f.Await("one cannot promise", []*boards.Board{full}, outside.InState("disk/full"),
		outside.WhySays("no space left on device"))
	f.Await("the others name it", f.Pick(1, 2), diagnosis.Warns("disk/peer", full.Hostname, "full"))
	f.Throughout("nothing is founded without it", 3*time.Second, f.Boards(), outside.NothingFounded)
	full.FreeDisk()
	f.Await("founded once there is room", f.Boards(), outside.Settled(3, 0))
	f.MustHaveBeen("found/agreeing", f.Boards()...)
	f.MustNeverHaveHeld(f.Boards()...)
}

func TestFoundTooMany_MoreBoardsThanTheProfileAllows(t *testing.T) {
	f := fleet.New(t, 4)
	// The quorum is max(1, 3/2+1) = 2, the limit 2*2-1 = 3. Three boards whose profiles differ, so that none of them
	// can found with another, gather first: the fourth meets all of them at once.
	p := fleet.Profile{Cluster: "crowd", Secret: f.NewSecret(), Voters: 1, Seeds: []string{f.Board(1).Address()}}
	for i, b := range f.Pick(1, 2, 3) {
		p.Boards = 4 + i
		f.Join(p.YAML(), b)
	}
	f.Await("three boards that cannot found", f.Pick(1, 2, 3), outside.SeesAlive(3), outside.NothingFounded)
	p.Boards = 3
	f.Join(p.YAML(), f.Board(4))

	tooMany := outside.All(outside.InState("found/too-many"), outside.SeesAlive(4), outside.Reports("found/boards-too-low"))
	f.Await("the fourth holds", f.Pick(4), tooMany)
	f.Throughout("it founds nothing", 4*time.Second, f.Pick(4), tooMany)
	f.Throughout("nobody does", time.Second, f.Boards(), outside.NothingFounded)
}

func TestFoundNever_BoardAlone(t *testing.T) {
	f := fleet.New(t, 1)
	// boards: 1 would be enough to found, so that nothing but the word "never" is in the way.
	f.Join(fleet.Profile{Cluster: "late", Secret: f.NewSecret(), Boards: 1, Voters: 1, JoinOnly: true}.YAML(),
		f.Board(1))
	f.Await("it says that it never founds", f.Boards(), outside.InState("found/never"), outside.NothingFounded)
	f.Throughout("it founds nothing", 4*time.Second, f.Boards(), outside.InState("found/never"), outside.NothingFounded)
}

// TestFoundPlanKnowsMeNot_AllDataGivenUp mixes up the cards of a fleet, and gives up the data of every board. None of
// them waits for boards that do not exist.
func TestFoundPlanKnowsMeNot_AllDataGivenUp(t *testing.T) {
	f := fleet.New(t, 3, boards.WithSerials())
	f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.PowerCut()
	var cards []boards.Card
	for _, b := range f.Boards() {
		cards = append(cards, b.CopyCard())
	}
	for i, b := range f.Boards() {
		b.InsertCard(cards[(i+1)%len(cards)])
		f.Start(b)
	}
	f.Await("all hold", f.Boards(), outside.HoldsIn("clone"))
	for _, b := range f.Boards() {
		f.Must(b, "agent", "yield", "--yes")
	}
	seen := f.Await("they say that the data is gone, and what an owner can do", f.Boards(),
		outside.HoldsIn("found/plan-knows-me-not"), func(views []outside.Status) error {
			for _, s := range views {
				if s.Board.Cause != "quorum/all-data-gone" || len(s.Board.WaitsFor) != 1 {
					return fmt.Errorf("%q, hint %q, it waits for %q", s.Board.Why, s.Board.Hint, s.Board.WaitsFor)
				}
			}
			return nil
		})
	t.Logf("%s: %s\nhint: %s", seen[0].Board.Name, seen[0].Board.Why, seen[0].Board.Hint)
}
