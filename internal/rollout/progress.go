package rollout

import (
	"fmt"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// State sums up the fleet's rollouts.
type State string

// The states.
const (
	Idle    State = "idle"
	Running State = "running"
	Halted  State = "halted" // nothing more rolls until the owner acts
	Stopped State = "failed" // the last change failed, and the boards have gone back
)

// Progress is how far the fleet's rollout is, as one board sees it. Its JSON is part of the status.
type Progress struct {
	State  State         `json:"state"`
	Text   string        `json:"text"`
	Hint   string        `json:"hint,omitempty"`
	Cause  string        `json:"cause,omitempty"` // the code of the hint
	Steps  problem.Steps `json:"steps,omitzero"`  // the hint as data
	Kind   *Kind         `json:"kind"`            // nil while idle
	Holder *string       `json:"holder"`          // the name of the board with the lock; nil: it is free, or not known
	// HeldFor counts from when this board first saw that holder.
	HeldFor *int64 `json:"held_seconds"`
	// Edition is the number of the settings that all boards are to run, and Applied the one that this board has passed.
	// 0 means the profile file alone.
	Edition int64 `json:"edition"`
	Applied int64 `json:"applied"`
	// Newest is the last edition that was ordered; nil if there is none.
	Newest   *EditionState   `json:"newest"`
	Boards   []BoardProgress `json:"boards"` // by name
	Why      string          `json:"why"`    // this board's step in words; "" without one
	Failures []string        `json:"failures"`
	// Informed is false while this board has not heard the other boards or read the lock, as just after its start.
	Informed bool `json:"informed"`
	// Partial says that the rollout may concern only some boards, as after `agent reboot` on one of them. A board whose
	// step is "done" may then have made no change.
	Partial bool `json:"partial,omitempty"`
	// Probation is missing unless this board's version is on probation.
	Probation *ProbationState `json:"probation,omitempty"`
}

// Advise sets the hint and its cause.
func (p *Progress) Advise(r problem.Remedy) {
	p.Hint, p.Cause, p.Steps = r.String(), r.Cause(), r.Steps()
}

// Advice returns the hint.
func (p Progress) Advice() problem.Remedy { return problem.Received(p.Cause, p.Hint, p.Steps) }

// EditionState says what has become of an edition.
type EditionState struct {
	ID     string `json:"id"`
	Number int64  `json:"number"`
	State  string `json:"state"` // open, done or failed
}

// BoardProgress is one board's part.
type BoardProgress struct {
	Name string `json:"name"`
	// Step is a [Step], or "done" (nothing to do), "off", "uninformed" (it lacks an order) or "unsupported" (its
	// version has no rollouts).
	Step string `json:"step"`
}

// BoardSteps lists the values of BoardProgress.Step.
func BoardSteps() []string {
	all := []string{"done", "off", "uninformed", "unsupported"}
	for _, step := range steps() {
		all = append(all, string(step))
	}
	return all
}

// StepWords returns a board's step for a person, who would take "done" to mean that the board has made the change.
func (p Progress) StepWords(b BoardProgress) string {
	if p.Partial && b.Step == "done" {
		return "nothing to do"
	}
	return b.Step
}

// RollsSettings reports whether boards are taking an edition.
func (p Progress) RollsSettings() bool {
	return p.State == Running && p.Kind != nil && *p.Kind == Settings
}

// ProbationState describes the probation of the running version.
type ProbationState struct {
	Version string `json:"version"`
	Before  string `json:"before"` // the version that the board would go back to
	Left    int64  `json:"seconds_left"`
}

// String is a line of `agent rollout`.
func (p ProbationState) String() string {
	left := plain.Duration(time.Duration((p.Left+59)/60) * time.Minute)
	return fmt.Sprintf("version %s is in its rollback window for another %s of uptime. If it fails in that time, "+
		"this board rolls back to %s", p.Version, left, p.Before)
}
