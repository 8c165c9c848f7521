package sim

import (
	"testing"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/internal/rollout"
)

// cableInTheGate cuts one of five boards off for longer than the timeout, at a moment that may be in its gate.
func cableInTheGate(seed uint64) Scenario {
	return Scenario{Seed: seed, Boards: 5, Voters: 3, Faults: []Fault{
		{At: 20 * time.Second, Kind: RollSettings, For: 30 * time.Second},
		{At: time.Duration(28+seed/5%8*10) * time.Second, Kind: Part, Board: int(seed % 5), For: time.Minute}}}
}

func TestALostCableFailsNoSettings(t *testing.T) {
	runSeeds(1, 40, cableInTheGate, plant{}, func(Result) bool { return false }).report(t, cableInTheGate)

	blames := func(f decision.Facts) decision.Decision {
		if t := &f.Record.Trial; t.Phase == rollout.Back {
			t.Second = true
		}
		return decision.Decide(f)
	}
	mustCatch(t, cableInTheGate, plant{roll: blames}, "takes harmless settings back")
}
