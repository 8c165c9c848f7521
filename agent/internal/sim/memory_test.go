package sim

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// TestOutOfMemoryOnEveryVoter: the kills cost no seat, and the fleet comes to rest with its warnings.
func TestOutOfMemoryOnEveryVoter(t *testing.T) {
	var kills []Fault
	for n := range 6 {
		kills = append(kills, Fault{At: time.Duration(20+10*n) * time.Second, Kind: OutOfMemory, Board: n % 3})
	}
	if r := replayed(t, faulty(3, 3, kills...)); r.Rows[bootstrap.Restart] == 0 || r.Rows[bootstrap.SeatReplace] > 0 {
		t.Errorf("want restarts only; the rows were %v", r.Rows)
	}
}

// outgrown has three founders and some later boards. The boards in the mask are small for the data.
func outgrown(later, small int, faults ...Fault) Scenario {
	s := faulty(3, 3, append([]Fault{{Kind: SmallBoards, N: small}, {At: 20 * time.Second, Kind: Pile, N: 480}},
		faults...)...)
	for s.Spare = 0; s.Spare < later; s.Spare++ {
		s.Faults = append(s.Faults, Fault{At: 25 * time.Second, Kind: Plug, Board: 3 + s.Spare})
	}
	return s
}

func TestSmallBoards(t *testing.T) {
	dead := Fault{At: time.Minute, Kind: Dead, Board: 1}
	leaves := Fault{At: time.Minute, Kind: Leave, Board: 1}
	for name, c := range map[string]struct {
		scenario Scenario
		run      []int // the boards with a member, five minutes later
		seats    int
	}{
		"a large standby":        {outgrown(2, 0b01000, dead), []int{0, 2, 4}, 3},
		"only a small one":       {outgrown(1, 0b1000, dead), []int{0, 2}, 3},
		"the dead one was small": {outgrown(1, 0b1010, dead), []int{0, 2}, 2},
		"all are small":          {outgrown(1, 0b1111, dead), []int{0, 2, 3}, 3},
		"a small voter":          {outgrown(1, 0b0001), []int{1, 2, 3}, 3},
		"the data shrinks": {outgrown(1, 0b1000, dead, Fault{At: 3 * time.Minute, Kind: Pile, N: 100}),
			[]int{0, 2, 3}, 3},
		"an empty seat and a power cut": {outgrown(1, 0b1000, leaves, Fault{At: 2 * time.Minute, Kind: Mains}),
			[]int{0, 2}, 2},
	} {
		w := newWorld(c.scenario, plant{})
		for w.now < 6*time.Minute && w.result.Broken == "" {
			w.next()
		}
		var run []int
		for _, b := range w.boards {
			if b.agent != nil && b.agent.server != nil {
				run = append(run, b.n)
			}
		}
		if w.result.Broken != "" || w.unfinished() != "" || !slices.Equal(run, c.run) ||
			w.truth(w.main).voters() != c.seats {
			t.Errorf("%s: members on %v, %d seats; %s %s", name, run, w.truth(w.main).voters(), w.result.Broken, w.rows())
		}
	}
}

func TestMemoryCheckCanFail(t *testing.T) {
	blind := plant{decide: func(s bootstrap.State) bootstrap.Action {
		s.Etcd.Load, s.Etcd.InUse, s.Peak = bootstrap.Load{}, 0, bootstrap.PeakNeed{}
		return bootstrap.Decide(s)
	}}
	for breaks, s := range map[string]Scenario{
		"rule 8":               outgrown(2, 0b01000, Fault{At: time.Minute, Kind: Dead, Board: 1}),
		"should have the seat": outgrown(1, 0b0001, Fault{At: time.Minute, Kind: Restart}),
	} {
		if r := play(s, blind, false); !strings.Contains(r.Broken, breaks) {
			t.Errorf("want %q, got %q", breaks, r.Broken)
		}
	}
}

// TestSmallBoards_Seeds has more standbys than TestSimulation, and zones and preferences that want small boards back.
func TestSmallBoards_Seeds(t *testing.T) {
	deal := func(seed uint64) Scenario {
		r := rand.New(rand.NewPCG(seed, 2))
		s := Scenario{Seed: seed, Boards: 6 + r.IntN(2), Voters: 3 + 2*r.IntN(2)}
		s.Faults = slices.Concat(outgrowing(r, s), zoned(r, s), preferred(r, s))
		return s
	}
	runSeeds(*from, *seeds/20, deal, plant{}, func(r Result) bool { return r.Broken != "" && !*all }).report(t, deal)
}
