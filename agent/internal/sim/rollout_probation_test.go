package sim

import (
	"slices"
	"testing"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestLateFailingRollouts(t *testing.T) { playRollouts(t, 48, generateLateFailure) }
func TestHarmlessRollouts(t *testing.T)    { playRollouts(t, 20, generateUnrelatedFaults) }

func TestOneBoardFailsOnProbation(t *testing.T) { playRollouts(t, 12, generateFaultyBoard) }

// generateFaultyBoard stops one board's agent, whatever its version, in its gate or its probation.
func generateFaultyBoard(seed uint64) Scenario {
	s := lateFailure(seed, 3, 2, inAnyRole, boardFails, time.Duration(seed%3*120+seed%7)*time.Second)
	s.Faults[0].N, s.Faults[1].Board = harmless, int(seed%5)
	return s
}

func TestProbationChecksCanFail(t *testing.T) {
	dies := func(standbys, role int, delay time.Duration) func(uint64) Scenario {
		return func(seed uint64) Scenario { return lateFailure(seed, 3, standbys, role, agentDies, delay) }
	}
	seeing := func(change func(*rollout.Sight)) plant {
		return plant{see: func(w rollout.Watch, now time.Time, s rollout.Sight) (rollout.Watch, rollout.Reason) {
			change(&s)
			return w.See(now, s)
		}}
	}
	deciding := func(change func(*decision.Facts)) plant {
		return plant{roll: func(f decision.Facts) decision.Decision {
			f.State = new(*f.State)
			change(&f)
			return decision.Decide(f)
		}}
	}
	for name, c := range map[string]struct {
		deal func(uint64) Scenario
		plant
		rule string
	}{
		"root excuses everything": {dies(0, inAnyRole, 2*time.Minute),
			seeing(func(s *rollout.Sight) { s.Excused = true }), "stops the cluster for over 2m"},
		"root blames the version for any sickness": {generateUnrelatedFaults, seeing(func(s *rollout.Sight) {
			if !s.Reply.Vitals.Healthy {
				*s = rollout.Sight{}
			}
		}), "a harmless package fails its probation"},
		"root needs no proof": {generateFaultyBoard, plant{
			see: func(w rollout.Watch, now time.Time, s rollout.Sight) (rollout.Watch, rollout.Reason) {
				w, reason := w.See(now, s)
				if reason.Cause.Evidence() == rollout.Suspect {
					reason.Cause = rollout.CauseChange
				}
				return w, reason
			}}, "the fault of one board takes"},
		"the first voter does not lead": {dies(0, asLeader, 0),
			deciding(func(f *decision.Facts) { f.State.SteppedDown = f.State.Now }), "stops the cluster for over 10s"},
		"no other board rolls back": {dies(1, asVoter, 0),
			deciding(func(f *decision.Facts) { f.Watch = rollout.Request{} }), "runs with the change: true"},
		"boards that are gone do not count": {dies(1, asStandby, 20*time.Second), deciding(func(f *decision.Facts) {
			f.State.Peers = slices.DeleteFunc(slices.Clone(f.State.Peers), func(p bootstrap.Peer) bool { return !p.Alive })
		}), "begins although the package has killed"},
	} {
		t.Run(name, func(t *testing.T) { mustCatch(t, c.deal, c.plant, c.rule) })
	}
}
