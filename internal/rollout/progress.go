package rollout

import (
	"fmt"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// State summarizes the fleet's rollouts.
type State string

// The states of a rollout.
const (
	Idle    State = "idle"
	Running State = "running"
	Halted  State = "halted" // the rollout does not continue until the operator acts
	Stopped State = "failed" // the last change failed, and the boards have rolled back
)

// Progress is the progress of the fleet's rollout, as one board sees it. Its JSON is part of the status.
type Progress struct {
	State State  `json:"state"`
	Text  string `json:"text"`
	problem.Advice
	Kind *Kind `json:"kind"` // nil if the state is Idle
	// Holder is the name of the board that holds the rollout lock. It is nil if the lock is free, or if the holder is
	// unknown.
	Holder *string `json:"holder"`
	// HeldFor is the number of seconds since this board first saw that holder.
	HeldFor *int64 `json:"held_seconds"`
	// Edition is the number of the settings revision that all boards should run. Applied is the number of the revision
	// with which this board has passed its health check. 0 means that only the profile file applies.
	Edition int64 `json:"edition"`
	Applied int64 `json:"applied"`
	// Newest is the most recently requested settings revision, or nil if there is none.
	Newest   *EditionState   `json:"newest"`
	Boards   []BoardProgress `json:"boards"` // sorted by name
	Why      string          `json:"why"`    // this board's step in words, or "" if it has none
	Failures []string        `json:"failures"`
	// Informed is false just after the agent's start, while it has not yet heard from the other boards or read the
	// lock.
	Informed bool `json:"informed"`
	// Partial is true if the rollout may concern only some boards, for example after `agent reboot` on one of them. A
	// board whose step is "done" may then not have changed anything.
	Partial bool `json:"partial,omitempty"`
	// Probation describes the rollback window of this board's version. It is nil outside such a window.
	Probation *ProbationState `json:"probation,omitempty"`
}

// Problem parts Text from the remedy with which it ends while a rollout is running.
func (p Progress) Problem() problem.Problem { return problem.Split(p.Text, p.Remedy()) }

// EditionState says whether a settings revision is still being rolled out, has succeeded or has failed.
type EditionState struct {
	ID     string `json:"id"`
	Number int64  `json:"number"`
	State  string `json:"state"` // open, done or failed
}

// BoardProgress is one board's progress in a rollout.
type BoardProgress struct {
	Name string `json:"name"`
	// Step is a [Step] or one of four other values. "done" means that the board has nothing to do, and "off" that it is
	// offline. "uninformed" means that its journal differs from the reporting board's, so it may have missed a request.
	// "unsupported" means that its gossip metadata says nothing about rollouts.
	Step string `json:"step"`
}

// BoardSteps lists the possible values of BoardProgress.Step.
func BoardSteps() []string {
	all := []string{"done", "off", "uninformed", "unsupported"}
	for _, step := range steps() {
		all = append(all, string(step))
	}
	return all
}

// StepWords returns a board's step for display. It avoids "done" in a partial rollout, where a reader would wrongly
// conclude that the board has made the change.
func (p Progress) StepWords(b BoardProgress) string {
	if p.Partial && b.Step == "done" {
		return "nothing to do"
	}
	return b.Step
}

// RollsSettings reports whether a settings revision is being rolled out.
func (p Progress) RollsSettings() bool {
	return p.State == Running && p.Kind != nil && *p.Kind == Settings
}

// ProbationState describes the rollback window of the running version.
type ProbationState struct {
	Version string `json:"version"`
	Before  string `json:"before"` // the version that the board would roll back to
	Left    int64  `json:"seconds_left"`
}

// String returns the line that `agent rollout` prints about the rollback window.
func (p ProbationState) String() string {
	left := plain.Duration(time.Duration((p.Left+59)/60) * time.Minute)
	return fmt.Sprintf("version %s is in its rollback window for another %s of uptime. If it fails in that time, "+
		"this board rolls back to %s", p.Version, left, p.Before)
}
