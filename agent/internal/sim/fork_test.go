package sim

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"muster/bootstrap"
)

var forkSeeds = flag.Uint64("forks", 20, "how many seeds TestForks runs")

func dealFork(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 59))
	s := Scenario{Seed: seed, Voters: []int{3, 3, 5}[r.IntN(3)]}
	s.Boards = s.Voters + r.IntN(2)
	s.Faults = forks(r, s)
	return s
}

// TestForks deals only the old card without witnesses.
func TestForks(t *testing.T) {
	var stranded atomic.Int64
	c := runSeeds(1, *forkSeeds, dealFork, plant{}, func(r Result) bool {
		stranded.Add(int64(r.Stranded))
		return false
	})
	t.Logf("%d seeds, %d stranded writes, %d decisions in row forked", c.seeds, stranded.Load(), c.rows[bootstrap.Forked])
	if stranded.Load() == 0 {
		t.Error("no fork stranded a write")
	}
	for _, seed := range c.failed {
		t.Errorf("seed %d: %s", seed, c.why[seed])
	}
	if len(c.failed) > 0 {
		replayed(t, dealFork(c.failed[0]))
	}
}

// TestForksAreCaught takes each safeguard away in turn.
func TestForksAreCaught(t *testing.T) {
	for _, tt := range []struct {
		name, breaks string
		before       func(*bootstrap.State)
		after        func(*bootstrap.Action)
	}{
		{"no new era", "differ", func(*bootstrap.State) {}, func(a *bootstrap.Action) { a.Eras.Skip = false }},
		{"no copy of writes in flight", "does not report", func(*bootstrap.State) {},
			func(a *bootstrap.Action) { a.Preserve = false }},
		{"no look at the history", "differ", func(s *bootstrap.State) { s.Disk.History = bootstrap.History{} },
			func(*bootstrap.Action) {}},
	} {
		decide := func(s bootstrap.State) bootstrap.Action {
			tt.before(&s)
			a := bootstrap.Decide(s)
			tt.after(&a)
			return a
		}
		caught := func(r Result) bool { return strings.Contains(r.Broken, tt.breaks) }
		c := runSeeds(1, 200, dealFork, plant{decide: decide}, caught)
		if !slices.ContainsFunc(c.failed, func(seed uint64) bool { return strings.Contains(c.why[seed], tt.breaks) }) {
			t.Errorf("%s: %v, want %q", tt.name, c.why, tt.breaks)
		}
	}
}
