package bootstrap_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/judge"
)

// TestLayoutsWithSmallBoardsComeToRest starts from every layout of up to six boards with three or five voters.
func TestLayoutsWithSmallBoardsComeToRest(t *testing.T) {
	t.Parallel()
	n := 0
	layouts("SLNsl", func(layout string) {
		boards, seats := len(layout)-strings.Count(layout, " "), 0
		for _, kind := range "SLN" {
			seats += strings.Count(layout, string(kind))
		}
		if boards > 6 || seats != 3 && seats != 5 || !strings.ContainsAny(layout, "Ll") || t.Failed() {
			return
		}
		f := stripsOf(layout)
		n++
		f.leader = f.working()[n%seats]
		if err := f.reachesTheBest(); err != nil {
			t.Errorf("%q: %v", layout, err)
		}
	})
	t.Logf("%d layouts", n)
}

// TestSeatsRestWhileTheDataSwings has a small voter that is alone in its zone, so the zones always want it back. Each
// voter has a state of its own. The seat moves once, and back once when the data has been small for two days.
func TestSeatsRestWhileTheDataSwings(t *testing.T) {
	t.Parallel()
	const step, high = 20 * time.Second, 400_000
	for name, c := range map[string]struct {
		low       int64
		up, cycle time.Duration
	}{
		"around the bound":       {300_000, 5 * time.Minute, 10 * time.Minute},
		"for less than a minute": {300_000, step, 3 * step},
		"from nothing":           {1000, 4 * step, 10 * step},
		"each night":             {1000, time.Hour, 25 * time.Hour},
	} {
		for _, leader := range []int{0, 3} {
			f, j := stripsOf("Ss S L"), judge.New()
			f.leader = leader
			states := make([]bootstrap.State, len(f.boards))
			play := func(long, step time.Duration, keys func(time.Duration) int64) (changes int) {
				for at := time.Duration(0); at < long; at += step {
					f.now, f.keys = f.now.Add(step), keys(at)
					for i := range states {
						facts := f.seenBy(i).Observation
						facts.Etcd.Leader = i == f.leader
						states[i] = bootstrap.FoldSeats(states[i], facts)
					}
					a := bootstrap.Decide(states[f.leader])
					if err := f.carryOut(j, states[f.leader], a); err != nil {
						t.Fatalf("%s: %v", name, err)
					}
					if a.Do != bootstrap.Wait && a.Do != bootstrap.Transfer {
						changes++
					}
				}
				return changes
			}
			changes := play(6*c.cycle+time.Hour, max(step, c.up/10), func(at time.Duration) int64 {
				if at%c.cycle < c.up {
					return high
				}
				return c.low
			})
			if changes != 3 || !slices.Equal(f.working(), []int{0, 1, 2}) {
				t.Errorf("%s, led by %d: voters %v after %d changes", name, leader, f.working(), changes)
			}
			changes = play(50*time.Hour, 10*time.Minute, func(time.Duration) int64 { return 1000 })
			if changes != 3 || !slices.Contains(f.working(), 3) {
				t.Errorf("%s, led by %d: later, voters %v after %d changes", name, leader, f.working(), changes)
			}
		}
	}
}

// TestLeadersWithOtherPeaksAgree: only the small voter remembers that the data was large, and the zones want the leader
// to go. Neither may pass the leadership back for ever.
func TestLeadersWithOtherPeaksAgree(t *testing.T) {
	f, j := stripsOf("L SS S"), judge.New()
	f.seats = 3
	states := []bootstrap.State{bootstrap.FoldSeats(bootstrap.State{}, f.seenBy(0).Observation), {}, {}, {}}
	f.keys, f.leader = 1000, 1
	for range 4 {
		if len(f.working()) == f.seats {
			return
		}
		s := bootstrap.FoldSeats(states[f.leader], f.seenBy(f.leader).Observation)
		if err := f.carryOut(j, s, bootstrap.Decide(s)); err != nil {
			t.Fatal(err)
		}
	}
	t.Errorf("voters %v", f.working())
}
