package restarts

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestPower_CardsForgetTheirLastWrites gives all voters the cards that they had a moment before the cut. The standbys
// stay on. Clients write again as soon as they can, and so hide the gap from a board that looks late.
func TestPower_CardsForgetTheirLastWrites(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	cut := func(cards []boards.Card) {
		boards.Vanish(c.Voters...)
		for i, card := range cards {
			c.Voters[i].InsertCard(card)
		}
		f.Return(c.Voters...)
		// The cards end at different entries, so the others may wait for a voter that a witness keeps from starting.
		f.Within(fleet.Vouching+fleet.Patience).AwaitRoles("whole again", f.Boards(), outside.Settled(3, 2))
	}
	w := f.Write(c.Voters...)
	f.Eventually("writes", w.Reaches(fleet.Flow))
	cut(nil)
	w.Stop()
	f.Await("sound cards lose nothing", f.Boards(), fleet.Warns("forgotten-writes", false))

	w = f.Write(c.Voters...)
	f.Throughout("the standbys notice that clients write", 10*time.Second, c.Standbys, outside.HasQuorum)
	var cards []boards.Card
	for _, b := range c.Voters {
		cards = append(cards, b.CopyCard())
	}
	f.Eventually("more writes", w.Reaches(w.Acknowledged()+100))
	cut(cards)
	if _, err := w.Verify(); err == nil {
		t.Fatal("the cards have forgotten nothing")
	}
	f.Await("every board warns", f.Boards(), fleet.Warns("forgotten-writes", true))
	f.Show("after the loss", c.Standbys[0])
	diagnosis.Await(f, "the loss, once", f.Pick(c.Leader.Index), diagnosis.Count("forgotten-writes", 1),
		diagnosis.Count("disk/older", 0), diagnosis.FindsBroken("forgotten-writes"))
	f.Must(c.Standbys[0], "agent", "salvage", "--dismiss", "forgotten-writes")
	f.Await("dismissed on all boards", f.Boards(), fleet.Warns("forgotten-writes", false))
}
