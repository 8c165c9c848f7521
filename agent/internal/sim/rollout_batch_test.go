package sim

import (
	"flag"
	"strings"
	"testing"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/internal/rollout"
)

// TestLargeRollouts plays the seeds of generateLargeRollout: a tenth of what -seeds says, or else a few.
func TestLargeRollouts(t *testing.T) {
	count := uint64(2)
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "seeds" {
			count = max(*seeds/10, 1)
		}
	})
	c := runSeeds(*from, count, generateLargeRollout, plant{}, func(r Result) bool { return r.Broken != "" && !*all })
	t.Logf("%d seeds from %d: %d boards, %d decisions", c.seeds, *from, c.boards, c.steps)
	for _, seed := range c.failed {
		// To shrink the scenario would drop standbys, and with them the batches.
		s := generateLargeRollout(seed)
		t.Errorf("seed %d: %s\n%s", seed, c.why[seed], goSyntax(s))
		if *show {
			t.Log("\n" + strings.Join(play(s, plant{}, true).Log, "\n"))
		}
	}
}

func TestBatchCheckCanFail(t *testing.T) {
	s := largeRollout(1, largeFleet, Fault{At: 45 * time.Second, Kind: RollSettings, N: killsSome, For: 30 * time.Second})
	if r := Run(s); r.Broken != "" {
		t.Fatalf("without a planted fault: %s", r.Broken)
	}
	givesUp := func(f decision.Facts) decision.Decision {
		d := decision.Decide(f)
		if r := f.Record; r.Trial.Phase == rollout.Hosting && d.Step == rollout.StepHalted {
			r.Trial.Phase = rollout.Releasing
			d.Store = &r
		}
		return d
	}
	takesAll := func(f decision.Facts) decision.Decision {
		d := decision.Decide(f)
		if d.Store != nil && d.Store.Trial.Guests != "" && f.Record.Trial.Guests == "" {
			for _, p := range f.State.Peers {
				d.Store.Trial.Guests += " " + p.ID
			}
		}
		return d
	}
	for want, roll := range map[string]func(decision.Facts) decision.Decision{
		"rollout: the change costs a second board": givesUp, "rollout: a batch is too large": takesAll} {
		if r := play(s, plant{roll: roll}, false); !strings.HasPrefix(r.Broken, want) {
			t.Errorf("got %q, want %q", r.Broken, want)
		}
	}
}
