package page

import (
	"muster/agent/control"
	"muster/agent/doctor"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/wording"
)

// progress is the page's section on a rollout.
type progress struct {
	Title, Class, Text, Hint string
	Boards                   []boardStep // none once a failed change has been taken back
}

type boardStep struct{ Name, Step, Class string }

// progressOf returns nil while there is nothing to show.
func progressOf(r *control.Rollout, reader wording.Reader) *progress {
	if r == nil || r.State == rollout.Idle {
		return nil
	}
	p := &progress{Title: "Rollout in progress", Class: "busy", Text: reader.Problem(r.Problem())}
	if r.Hint != "" {
		p.Hint = reader.Remedy(r.Remedy())
	}
	switch r.State {
	case rollout.Stopped:
		p.Title, p.Class = "Rollout failed", "wrong"
		return p
	case rollout.Halted:
		p.Title, p.Class = "Rollout halted", "gone"
	}
	for _, b := range r.Boards {
		step := boardStep{b.Name, r.StepWords(b), stepClass(b.Step)}
		if r.Holder != nil && *r.Holder == b.Name && !rollout.Step(b.Step).Holds() {
			// A board that restarts is off for a moment, and its gossip metadata lags behind the lock.
			step.Step, step.Class = "holds the rollout lock", p.Class
			if b.Step == "off" {
				step.Step = "offline, holds the rollout lock"
			}
		}
		p.Boards = append(p.Boards, step)
	}
	return p
}

func stepClass(step string) string {
	switch rollout.Step(step) {
	case "done":
		return "well"
	case rollout.StepChanging, rollout.StepChecking:
		return "busy"
	case rollout.StepSkipped, rollout.StepConfirm, rollout.StepBack, "unsupported":
		return "wrong"
	case rollout.StepHalted, "off":
		return "gone"
	}
	return "later"
}

// inRolloutSection reports whether the section on the rollout already shows a problem. It shows only the last failure.
func inRolloutSection(r *control.Rollout, x doctor.Finding) bool {
	switch x.ID {
	case problem.RolloutHalted.ID, problem.RolloutConfirm.ID:
		return r != nil && r.State == rollout.Halted
	case problem.RolloutFailed.ID:
		return r != nil && r.State == rollout.Stopped && x.Fault == r.Text
	}
	return false
}
