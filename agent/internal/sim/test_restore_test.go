package sim

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// dealTrial brings a trial of the backup to a fleet that is off, or cuts the mains while both wait for the owner. Only
// in the second case may the trial have named the voters as gone.
func dealTrial(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 67))
	s := Scenario{Seed: seed, Voters: []int{1, 3, 3, 5}[r.IntN(4)], Spare: 1}
	s.Boards = s.Voters + r.IntN(3)
	trial := Fault{At: time.Minute, Kind: Trial, Board: s.Boards, For: 8 * time.Minute}
	cut := trial.At + time.Second
	if r.IntN(2) == 0 {
		trial.N, cut = r.IntN(2), 4*time.Minute
	}
	s.Faults = []Fault{trial}
	for i := range s.Boards {
		s.Faults = append(s.Faults, Fault{At: cut, Kind: PowerCut, Board: i,
			For: time.Duration(70+r.IntN(150)) * time.Second})
	}
	return s
}

func TestTrialOfABackup(t *testing.T) {
	c := runSeeds(1, 16, dealTrial, plant{}, func(Result) bool { return false })
	if c.rows[bootstrap.TwoClusters] == 0 {
		t.Error("no fleet met the trial")
	}
	for _, seed := range c.failed {
		t.Errorf("seed %d: %s", seed, c.why[seed])
	}
	if len(c.failed) > 0 {
		replayed(t, dealTrial(c.failed[0]))
	}
}

// TestTrialsAreCaught takes each safeguard away in turn.
func TestTrialsAreCaught(t *testing.T) {
	for name, forget := range map[string]func(*bootstrap.State){
		"the hold is not stored": func(s *bootstrap.State) { s.Disk.Contested = "" },
		"the plan does not say whom it wrote off": func(s *bootstrap.State) {
			if p := s.Founding.Rival; p != nil {
				p.WrittenOff = nil
			}
		},
	} {
		decide := func(s bootstrap.State) bootstrap.Action {
			forget(&s)
			return bootstrap.Decide(s)
		}
		c := runSeeds(1, 16, dealTrial, plant{decide: decide}, func(r Result) bool { return r.Broken != "" })
		if len(c.failed) == 0 || !strings.HasPrefix(c.why[c.failed[0]], "rule 8") {
			t.Errorf("%s: %v, want rule 8 broken", name, c.why)
		}
	}
}
