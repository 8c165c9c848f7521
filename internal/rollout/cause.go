package rollout

import "muster/internal/older"

// Cause is the kind of fault for which a change has failed. Boards store and exchange these values, so they never
// change. A value of a newer version is as doubtful as CauseUnknown.
type Cause string

// The causes.
const (
	CauseUnknown Cause = "unknown"

	// These say nothing about the change.
	CauseInstall  Cause = "install"  // dpkg failed or was interrupted, or another version was installed
	CauseRecalled Cause = "recalled" // the change has failed on another board

	// A lost cable, a full card or power cuts fail a gate in the same way.
	CauseCluster Cause = "cluster" // the board has no quorum, leader, company or role, or its member lags
	CausePower   Cause = "power"   // the board kept starting
	CauseDisk    Cause = "disk"    // the disk takes no writes

	// Something on the board has stopped working, by the change or by a fault of that board.
	CauseSilent   Cause = "silent"   // the agent does not start or answer
	CauseCrash    Cause = "crash"    // the agent or etcd keeps crashing
	CauseEndpoint Cause = "endpoint" // the local endpoint or the page does not serve
	CauseCheck    Cause = "check"    // a URL of rollout.checks does not answer

	// CauseChange is the change itself: the board works without it under the same conditions.
	CauseChange Cause = "change"
)

// Reason is why a change fails: Cause for decisions, and Why for the owner. The zero value means that nothing fails.
type Reason struct {
	Cause Cause
	Why   string
}

// ReasonOf returns a reason that was stored or received. Versions up to 0.2.0+7 give no cause, and drop the one that
// they pass on, so only then the text decides.
func ReasonOf(c Cause, why string) Reason {
	if c == "" && why != "" {
		c = Cause(older.RolloutCause(why))
	}
	return Reason{Cause: c, Why: why}
}

// Finding is a stored Cause. An older agent keeps it while it changes the text beside it, so it names its text.
type Finding struct {
	Cause Cause  `json:"cause"`
	Of    string `json:"of"` // the Tag of the text
	// Attempt tells the failures of a package on two boards apart. Root may know a board by another name than its agent.
	Attempt string `json:"attempt,omitempty"`
}

// Finding returns the cause as it is stored beside r.Why.
func (r Reason) Finding() Finding {
	if r.Cause == "" {
		return Finding{}
	}
	return Finding{Cause: r.Cause, Of: Tag(Cut(r.Why, maxWhy))}
}

// reason returns the reason for the text beside the finding.
func (f Finding) reason(why string) Reason {
	if f.Of != (Reason{f.Cause, why}).Finding().Of {
		return ReasonOf("", why)
	}
	return ReasonOf(f.Cause, why)
}

// Reason returns why the change has failed.
func (f Failure) Reason() Reason { return f.Finding.reason(f.Why) }

// Reason returns why the trial has failed.
func (t Trial) Reason() Reason { return t.Finding.reason(t.Why) }

// Reason returns why root goes back or halts.
func (r Request) Reason() Reason { return ReasonOf(r.Cause, r.Why) }

// Failed returns the trial in phase Back or Stuck.
func (t Trial) Failed(p Phase, r Reason) Trial {
	t.Phase, t.Why, t.Finding = p, r.Why, r.Finding()
	return t
}

// FailureOf returns a board's failure.
func FailureOf(c Change, board string, r Reason) Failure {
	return Failure{Change: c, Board: board, Why: r.Why, Finding: r.Finding()}
}
