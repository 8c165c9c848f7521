package retry

import (
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
)

// Outcome is what has become of an operation that was sent.
type Outcome int

const (
	Unknown   Outcome = iota
	NoEffect          // it never arrived or changed nothing, or it was dismissed or undone
	Running           // also while it waits for its board's restart
	Resumable         // it has stopped halfway
	Stopped           // and cannot be resumed
	RolledBack
	Done
)

// EarlierRun is an interrupted run of the command that is being typed, as the fleet reports it.
type EarlierRun struct {
	Key        string // under which the laptop remembers it
	Sent       remote.Sent
	Outcome    Outcome
	awaited    bool // it was still running when the command began, and the command has waited for its outcome
	Superseded bool // the fleet has gone on to another operation of its kind
	Piped      bool // the input came from a pipe, so it may differ now
	Idempotent bool // a second run changes only what differs from its input
}

// Action is what a command does about its earlier run.
type Action int

const (
	StartAgain    Action = iota
	FollowEarlier        // wait for that operation or resume it, and report its result as the command's own
	ReportEarlier        // change nothing, and fail once
)

// Action is the one rule for all repeated commands.
func (e EarlierRun) Action() Action {
	switch {
	case e.Outcome == NoEffect, e.Idempotent && (e.Outcome == Done || e.Superseded):
		return StartAgain
	case e.Outcome == Unknown, e.Outcome == Stopped, e.Superseded, e.Piped:
		return ReportEarlier
	case e.Outcome == Running, e.awaited, e.Sent.Recent():
		return FollowEarlier
	}
	return ReportEarlier
}

// Follows applies the rule. If the earlier run is only to be reported, the error is report. The laptop forgets a run
// that is not followed, so that it never blocks the command twice.
func (e EarlierRun) Follows(fleet *remote.Fleet, report error) (bool, error) {
	r := e.Action()
	// An operation that shows no effect yet may still be on its way. The next one replaces its record.
	if r != FollowEarlier && e.Outcome != NoEffect {
		fleet.Forget(e.Key)
	}
	if r == ReportEarlier {
		return false, report
	}
	return r == FollowEarlier, nil
}

// Report is the usual failure for ReportEarlier.
func (e EarlierRun) Report(what string, first problem.Remedy) error {
	return exit.Fail("nothing was started this time: an earlier run of this command was interrupted on "+
		e.Sent.At.Local().Format("2006-01-02 at 15:04")+
		", and "+what, first.Then(problem.NewOperation.Remedy()))
}
