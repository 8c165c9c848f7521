package control

import (
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// Event is an entry in a board's event log. It records a decision of the board, the result of one, or a change that the
// board has observed in the fleet. The fields after Hint are missing from events that early releases have stored.
type Event struct {
	// Number keeps increasing across restarts, so events can be sorted even if the clock has jumped.
	Number uint64 `json:"number"`
	// Run identifies the agent process that recorded the event.
	Run string `json:"run"`
	// At is the time of the event. If the board's clock was set later while the same agent process was running, At is
	// corrected to match.
	At time.Time `json:"at"`
	// Up is the board's uptime in seconds, which does not depend on its clock.
	Up float64 `json:"up"`
	// Kind is agent, state, role, warning, over, failure, space, rollout or order, or one of the kinds that
	// [Event.Subject] lists.
	Kind string `json:"kind"`
	// Name depends on Kind. It names the state, role, warning or command, the action that was taken to free space, or
	// the step of a rollout.
	Name string `json:"name"`
	Text string `json:"text"`
	Hint string `json:"hint,omitempty"`
	// Role is the board's role at the time of a state event.
	Role string `json:"role,omitempty"`
	// BoardID identifies the board in an event of the kind gone (offline), wrong (unhealthy) or well (healthy).
	BoardID string `json:"board_id,omitempty"`
	// Grade and Cause are copied from the problem in a warning event. In a state event, Cause is the cause of the
	// hint. In an event of the kind well, Cause is "left" if the board has left the fleet instead of recovering. In the
	// event "started", Cause says how the previous run ended: clean, power, panic, signal or memory.
	Grade problem.Grade `json:"grade,omitempty"`
	Cause string        `json:"cause,omitempty"`
	// LeaderID is the ID of the leader's board in an event of the kind leader.
	LeaderID string `json:"leader_id,omitempty"`
	// LastedSeconds is how long before At the change happened, if that is not the usual delay: see [Event.Lasted].
	LastedSeconds *float64 `json:"lasted_seconds,omitempty"`
	// Stack is set in a failure event with the name panic. It has one line for each stack frame of the etcd goroutine
	// that panicked. In the event "started", it is the stack of the agent's own panic, unless an earlier event has it.
	Stack string `json:"stack,omitempty"`
	// Steps are the steps of Hint, or of the remedy at the end of a warning's Text.
	Steps problem.Steps `json:"steps,omitempty"`
}

// Parts returns what happened and what to do about it.
func (e Event) Parts() (fact string, remedy problem.Remedy) {
	remedy = problem.Advice{Hint: e.Hint, Cause: e.Cause, Steps: e.Steps}.Remedy()
	return problem.Split(e.Text, remedy).Fault, remedy
}

// Bad reports whether the event describes something that went wrong.
func (e Event) Bad() bool {
	if e.Kind == "rollout" {
		return e.Name == string(rollout.StepBack) || e.Name == string(rollout.StepHalted) ||
			e.Name == string(rollout.ResultFailed)
	}
	return e.Kind == "warning" || e.Kind == "failure"
}

// Subject returns the part of the fleet in which the board has observed a change. It is "writes" if the event's name
// says whether writes work (yes, no or unknown), and "leader" if the event names the leader. It is "board NAME" if the
// event's kind is gone, wrong or well. It is "" for an event about the board itself.
func (e Event) Subject() string {
	switch e.Kind {
	case "writes", "leader":
		return e.Kind
	case string(bootstrap.Gone), string(bootstrap.Wrong), string(bootstrap.Well):
		return "board " + e.Name
	}
	return ""
}

// Lasted returns how long a change must last before it is recorded as this event. Without the delay, a board that
// keeps going offline would wear out the disks of all other boards, and push other events out of their logs.
func (e Event) Lasted() time.Duration {
	if e.LastedSeconds != nil {
		return time.Duration(*e.LastedSeconds * float64(time.Second))
	}
	switch e.Subject() {
	case "":
		return 0
	case "writes", "leader":
		return 5 * time.Second
	}
	return time.Minute
}
