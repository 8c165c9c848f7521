package doctor

import (
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// aboutRollout reports whether a warning concerns the fleet's rollout, and so is raised by every board.
func aboutRollout(w problem.Problem) bool {
	return w.ID == "rollout/halted" || w.ID == "rollout/confirm" || w.ID == "rollout/failed"
}

// rollouts reports a running rollout, a halt and each failed change once for the fleet.
func rollouts(f fleet, r control.Reports) []Finding {
	var warnings []boardWarning
	for _, b := range f.where(func(b *board) bool { return b.report != nil }) {
		for _, w := range b.report.Warnings {
			if !aboutRollout(w) {
				continue
			}
			i := slices.IndexFunc(warnings, func(o boardWarning) bool {
				return o.ID == w.ID && (w.ID != "rollout/failed" || o.Text() == w.Text())
			})
			if i < 0 {
				warnings = append(warnings, boardWarning{w, b})
			} else if b.Name == holder(r) {
				warnings[i] = boardWarning{w, b} // only the holder knows why its change halted
			}
		}
	}
	var all []Finding
	for _, w := range warnings {
		all = append(all, findingOf(w.Problem).from(w.by))
	}
	if running(r) && !slices.ContainsFunc(all, func(f Finding) bool { return f.ID == "rollout/halted" }) {
		waits := r.Rollout.Problem()
		all = append(all, FindingAt(nil, problem.RolloutRuns.Fine(waits.Fault).Because(waits.Remedy)))
	}
	return all
}

func running(r control.Reports) bool { return r.Rollout != nil && r.Rollout.State == rollout.Running }

// holder returns the name of the board with the rollout lock, or "".
func holder(r control.Reports) string {
	if r.Rollout == nil || r.Rollout.Holder == nil {
		return ""
	}
	return *r.Rollout.Holder
}

// withoutRestart returns the reports without the missed votes of the board that restarts as planned. If
// that board stays away, the rollout halts or its restart lock expires, and they count again.
func withoutRestart(r control.Reports) control.Reports {
	restarting := fleetOf(r).where(func(b *board) bool { return b.restartsAsPlanned(r) })
	if len(restarting) == 0 {
		return r
	}
	r.Boards = slices.Clone(r.Boards)
	for i, b := range r.Boards {
		kept := &r.Boards[i]
		kept.NotVoting, kept.NotVotingBoards = nil, nil
		for j, text := range b.NotVoting {
			id := nth(b.NotVotingBoards, j)
			if !slices.ContainsFunc(restarting, func(b *board) bool { return b.Board == id }) {
				kept.NotVoting, kept.NotVotingBoards = append(kept.NotVoting, text), append(kept.NotVotingBoards, id)
			}
		}
	}
	return r
}
