package sim

import (
	"math/rand/v2"
	"testing"
	"time"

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

// TestRecoverFromTheNewestSource leaves a voter that has missed writes, and a standby's snapshot that has them. A
// recovery from the voter would lose acknowledged writes.
func TestRecoverFromTheNewestSource(t *testing.T) {
	made := 0
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 43))
		s := Scenario{Seed: seed, Voters: 3, Boards: 4}
		at := time.Duration(60+r.IntN(60)) * time.Second
		s.Faults = []Fault{{At: at, Kind: Outrun, Board: r.IntN(s.Boards), For: 15 * time.Second}}
		for range r.IntN(3) {
			kind := []Kind{Kill, KillAtStep, PowerCut, Mains, Late, Clock}[r.IntN(6)]
			s.Faults = append(s.Faults, fillFault(r, kind, at+time.Duration(20+r.IntN(60))*time.Second, s.Boards, s))
		}
		got := replayed(t, s)
		if got.Broken != "" {
			return
		}
		if got.Rows[bootstrap.Recover] > 0 {
			made++
		}
	}
	if made < 15 {
		t.Errorf("only %d of 40 fleets were recovered", made)
	}
}
