package decision

import (
	"slices"
	"time"

	"muster/internal/problem"
	"muster/internal/rollout"
)

// stillTooLong is when a rollout that no board works on counts as halted, whatever it waits for. By default, a dead
// voter is replaced well before.
const stillTooLong = 30 * time.Minute

// standsStill reports whether a rollout is unfinished while no board holds the lock or is making its change.
func (f Facts) standsStill() bool {
	if t := f.Record.Trial; f.Lock.Holder != 0 || f.busy() != nil || t.Phase != "" && t.Phase != rollout.Asking {
		return false
	}
	e := f.Record.Journal.Newest()
	change, _ := f.nextChange()
	return e.ID != "" && e.State == rollout.Open ||
		change.ID != "" && f.obstacle(change).Step != rollout.StepSkipped ||
		f.Pending.Change.ID != "" && f.Pending.Unable == nil ||
		slices.ContainsFunc(f.peers(), func(p peer) bool { return p.Alive && p.Step.Queued() })
}

// standstill describes that halt. running is the rollout's text so far.
func (f Facts) standstill(running string, boards []board) (why string, hint problem.Remedy) {
	why = "there has been no progress for over half an hour (" + running + ")"
	var queued []string
	for _, b := range boards {
		if b.step.Queued() {
			queued = append(queued, b.id)
		}
	}
	if len(queued) == 0 {
		return why, problem.RolloutNotEnded.Remedy()
	}
	return why, problem.NoBoardBegins.Remedy(f.names(queued)).At(queued...)
}
