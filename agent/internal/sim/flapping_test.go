package sim

import (
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
)

// TestFlapping looks at the fleet after ten dropouts, and again when the owner has mended the cause.
func TestFlapping(t *testing.T) {
	ten := func(kind Kind, board int) []Fault { return flaps(kind, board, 3*time.Minute, 10) }
	prefer := Fault{At: 20 * time.Second, Kind: Prefer, Board: 1, N: int(bootstrap.VoteRather)}
	crash := Fault{At: 233 * time.Second, Kind: Kill, Board: 2}
	for name, tt := range map[string]struct {
		boards, voters int
		faults         []Fault
		flapping       int  // how many boards, from the second on
		votes, later   bool // whether the second board does
	}{
		"power":                   {4, 3, ten(PowerCut, 1), 1, false, false},
		"cable":                   {4, 3, ten(Part, 1), 1, false, false},
		"no standby":              {3, 3, ten(PowerCut, 1), 1, true, true},
		"a preferred board":       {4, 3, append(ten(Part, 1), prefer), 1, false, true},
		"two of five":             {7, 5, append(ten(PowerCut, 1), ten(PowerCut, 2)...), 2, false, false},
		"planned restarts":        {4, 3, ten(Restart, 1), 0, true, true},
		"power cuts of all":       {4, 3, ten(Mains, 1), 0, true, true},
		"another voter restarted": {4, 3, append(ten(Part, 1), crash), 1, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(faulty(tt.boards, tt.voters, tt.faults...), plant{})
			look := func(at time.Duration, flapping int, votes bool) {
				for w.now < at && w.result.Broken == "" {
					w.next()
				}
				if w.result.Broken != "" || w.unfinished() != "" || (w.boards[1].agent.server != nil) != votes {
					t.Fatalf("at %v, want the second board to vote: %v; %s %s", w.now, votes, w.result.Broken, w.rows())
				}
				var want []string
				for _, b := range w.boards[1 : 1+flapping] {
					want = append(want, b.disk.id)
				}
				for _, b := range w.boards {
					if s := b.agent.state; !slices.Equal(s.Flapping, want) || s.Warns("flapping") != (flapping > 0) {
						t.Errorf("at %v %s warns of %v, want %v", at, b.name(), s.Flapping, want)
					}
				}
			}
			look(170*time.Second, 0, true)
			look(11*time.Minute, tt.flapping, tt.votes)
			if tt.votes != tt.later { // half an hour is slow to play
				look(42*time.Minute, 0, tt.later)
			}
		})
	}
}
