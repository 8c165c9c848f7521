package sim

import (
	"flag"
	"strings"
	"testing"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/internal/rollout"
)

func TestRollouts(t *testing.T) { playRollouts(t, 60, generateRollout) }

// playRollouts plays as many seeds as -seeds says, or else count.
func playRollouts(t *testing.T, count uint64, deal func(uint64) Scenario) {
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "seeds" {
			count = *seeds
		}
	})
	began := time.Now()
	c := runSeeds(*from, count, deal, plant{}, func(r Result) bool { return r.Broken != "" && !*all })
	t.Logf("%d seeds from %d: %d boards, %d decisions, %d acknowledged writes, %v", c.seeds, *from, c.boards, c.steps,
		c.writes, time.Since(began).Round(time.Millisecond))
	c.report(t, deal)
}

func TestRolloutBeforeTheFirstWrite(t *testing.T) {
	s := Scenario{Seed: 2326, Boards: 1, Spare: 6, Voters: 1,
		Faults: []Fault{{At: 33390 * time.Millisecond, Kind: RollReboot, Board: 5, For: 30 * time.Second}}}
	if r := Run(s); r.Broken != "" {
		t.Error(r.Broken)
	}
}

// TestPowerCutAtEachWriteOfARollout cuts the power before and after each write of the first board's trial.
func TestPowerCutAtEachWriteOfARollout(t *testing.T) {
	const points = 24
	for _, start := range []Fault{{Kind: RollSettings, N: cutsOff}, {Kind: RollPackage, N: cutsOff}} {
		start.At, start.For = 20*time.Second, 30*time.Second
		deal := func(n uint64) Scenario {
			return Scenario{Seed: n, Boards: 3, Voters: 3,
				Faults: []Fault{start, {Kind: CutAtWrite, N: int(n), For: 5 * time.Second}}}
		}
		runSeeds(1, points, deal, plant{}, func(Result) bool { return false }).report(t, deal)
	}
}

// TestRolloutCheckCanFail plants faults, each of which must cost a second board.
func TestRolloutCheckCanFail(t *testing.T) {
	// leaves gives the lock back as soon as the change is undone.
	leaves := func(f decision.Facts) decision.Decision {
		d := decision.Decide(f)
		if r := f.Record; r.Trial.Phase == rollout.Back && r.Trial.Undone && d.Store == nil {
			r.Trial.Phase, r.Trial.Result = rollout.Releasing, rollout.ResultFailed
			d.Store = &r
		}
		return d
	}
	// Gossip is slow, but etcd is not.
	slowGossip := func(seed uint64) Scenario {
		return Scenario{Seed: seed, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 20 * time.Second, Kind: RollPackage, N: crashes, For: 30 * time.Second},
			{At: 45 * time.Second, Kind: Loss, N: 95, For: 2 * time.Minute}}}
	}
	deadly := func(seed uint64) Scenario {
		return Scenario{Seed: seed, Boards: 5, Voters: 3, Faults: []Fault{
			{At: 20 * time.Second, Kind: RollSettings, N: kills, For: 30 * time.Second}}}
	}
	for _, tt := range []struct {
		name string
		deal func(uint64) Scenario
		plant
	}{
		{"a lock that expires", deadly, plant{lockExpires: true}},
		{"boards ignore the lock", deadly, plant{roll: func(f decision.Facts) decision.Decision {
			if f.Lock.Holder = 0; f.Record.Trial.Phase == rollout.Asking {
				f.Lock.Holder = rollout.TokenOf(f.State.Self.ID)
			}
			return decision.Decide(f)
		}}},
		{"the lock is released before the failure has spread", slowGossip, plant{roll: leaves}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			mustCatch(t, tt.deal, tt.plant, "rollout: the change costs a second board")
		})
	}
}

// mustCatch wants a seed that breaks a rule with the planted fault, and none without.
func mustCatch(t *testing.T, deal func(uint64) Scenario, p plant, rule string) {
	t.Helper()
	const most = 200
	c := runSeeds(1, most, deal, p, func(r Result) bool { return strings.Contains(r.Broken, rule) })
	for _, seed := range c.failed {
		if strings.Contains(c.why[seed], rule) {
			t.Logf("caught by seed %d: %s", seed, c.why[seed])
			if r := Run(deal(seed)); r.Broken != "" {
				t.Errorf("without the planted fault: %s", r.Broken)
			}
			return
		}
	}
	t.Fatalf("not caught in %d seeds", most)
}
