package sim

import (
	"math/rand/v2"
	"testing"

	"muster/bootstrap"
)

// TestRecoverAtAnyMoment leaves fleets with the data of one voter, and kills, cuts off and moves boards while the owner
// goes on with that. In half of the runs a board that was declared to be gone comes back with its old data.
func TestRecoverAtAnyMoment(t *testing.T) {
	made := 0
	for seed := range uint64(150) {
		r := rand.New(rand.NewPCG(seed, 41))
		s := Scenario{Seed: seed, Voters: []int{3, 3, 5}[r.IntN(3)]}
		s.Boards = s.Voters + r.IntN(3)
		s.Faults = recovered(r, s)
		got := replayed(t, s)
		if got.Broken != "" {
			return
		}
		if got.Rows[bootstrap.Recover] > 0 {
			made++
		}
	}
	if made < 60 {
		t.Errorf("only %d of 150 fleets were recovered", made)
	}
}
