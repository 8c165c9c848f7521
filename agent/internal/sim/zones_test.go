package sim

import (
	"math/rand/v2"
	"testing"
	"time"

	"muster/bootstrap"
)

const threeStrips = 0b11_11_10_10_01_01

func TestZones_SeatsMoveOnlyForAReason(t *testing.T) {
	cuts := func(long time.Duration) (all []Fault) {
		for i := range 4 {
			all = append(all, Fault{At: time.Minute + time.Duration(i)*2*long, Kind: CutZone, For: long})
		}
		return all
	}
	for name, c := range map[string]struct {
		faults []Fault
		moves  bool
	}{
		"founders are spread":   {nil, false},
		"a short cut":           {cuts(10 * time.Second)[:1], false},
		"a zone returns":        {cuts(5 * time.Minute)[:1], true},
		"a zone comes and goes": {cuts(3 * time.Minute), true},
		"zones are taken back":  {[]Fault{{At: time.Minute, Kind: Zones, For: 10 * time.Minute}}, false},
	} {
		// With this seed a board of each zone is in time for founding. TestZones_Seeds has late ones too.
		r := replayed(t, faulty(6, 3, append([]Fault{{Kind: Zones, N: threeStrips}}, c.faults...)...))
		if moved := r.Rows[bootstrap.SeatBetter] > 0; moved != c.moves {
			t.Errorf("%s: rows %v", name, r.Rows)
		}
	}
}

// TestZones_Seeds has more standbys than TestSimulation, and so more seats that can move.
func TestZones_Seeds(t *testing.T) {
	deal := func(seed uint64) Scenario {
		r := rand.New(rand.NewPCG(seed, 1))
		s := Scenario{Seed: seed, Boards: 6 + r.IntN(2), Voters: 3 + 2*r.IntN(2)}
		s.Faults = append(zoned(r, s), preferred(r, s)...)
		return s
	}
	runSeeds(*from, *seeds/20, deal, plant{}, func(r Result) bool { return r.Broken != "" && !*all }).report(t, deal)
}
