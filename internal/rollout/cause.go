package rollout

import "muster/internal/quote"

// Cause classifies why a change has failed. Boards store and exchange these values, so they must never change. A value
// that only a newer version has is treated like CauseUnknown.
type Cause string

// The causes of a failure.
const (
	CauseUnknown Cause = "unknown"

	// These causes are no evidence against the change.
	CauseInstall         Cause = "install"  // dpkg failed or was interrupted, or another version was installed
	CauseFailedElsewhere Cause = "recalled" // the change has failed on another board

	// These causes may have nothing to do with the change. A pulled cable, a full disk or power cuts fail the health
	// check in the same way.
	CauseCluster Cause = "cluster" // the board has no quorum, leader, peers or role, or its member lags behind
	CausePower   Cause = "power"   // the board rebooted repeatedly
	CauseDisk    Cause = "disk"    // the disk does not accept writes

	// These causes mean that something on the board has stopped working, either because of the change or because that
	// board is faulty.
	CauseSilent   Cause = "silent"   // the agent does not start or respond
	CauseCrash    Cause = "crash"    // the agent or etcd keeps crashing
	CauseEndpoint Cause = "endpoint" // the local endpoint or the dashboard does not work
	CauseCheck    Cause = "check"    // a URL of rollout.checks fails

	// CauseChange means that the change itself is at fault, because the board works without it under the same
	// conditions.
	CauseChange Cause = "change"
)

// Reason says why a change has failed. Decisions use Cause, and Why is the text for the operator. The zero value means
// that there is no failure.
type Reason struct {
	Cause Cause
	Why   string
}

// ReasonOf returns the Reason for a cause and a text that were stored or received. A failure that was stored up to
// 0.2.0+7 has no cause. Only in that case is the cause derived from the text.
func ReasonOf(c Cause, why string) Reason {
	if c == "" && why != "" {
		c = causeOfStored(why)
	}
	return Reason{Cause: c, Why: why}
}

// Finding is a Cause as it is stored next to the text of a failure. A stored rollout.json may have a Finding beside a
// text that has since been changed, so the Finding has a digest of the text that it belongs to.
type Finding struct {
	Cause Cause  `json:"cause"`
	Of    string `json:"of"` // the Tag of the failure's text
	// Attempt distinguishes the failures of one package on different boards. The board's name is not reliable for that,
	// because root and the agent may use different names for the same board.
	Attempt string `json:"attempt,omitempty"`
}

// Finding returns the cause in the form that is stored next to r.Why.
func (r Reason) Finding() Finding {
	if r.Cause == "" {
		return Finding{}
	}
	return Finding{Cause: r.Cause, Of: Tag(quote.Cut(r.Why, maxWhy))}
}

// reason returns the Reason for the text that is stored next to the finding. It ignores the stored cause if that
// belongs to a different text.
func (f Finding) reason(why string) Reason {
	if f.Of != (Reason{f.Cause, why}).Finding().Of {
		return ReasonOf("", why)
	}
	return ReasonOf(f.Cause, why)
}

// Reason returns why the change has failed.
func (f Failure) Reason() Reason { return f.Finding.reason(f.Why) }

// Reason returns why this board's attempt at the change has failed.
func (t Trial) Reason() Reason { return t.Finding.reason(t.Why) }

// Reason returns why root is rolling back or halting the change.
func (r Request) Reason() Reason { return ReasonOf(r.Cause, r.Why) }

// Failed returns the trial with the reason for its failure, in the phase p, which is Back or Stuck.
func (t Trial) Failed(p Phase, r Reason) Trial {
	t.Phase, t.Why, t.Finding = p, r.Why, r.Finding()
	return t
}

// FailureOf returns the journal entry for a change that has failed on a board.
func FailureOf(c Change, board string, r Reason) Failure {
	return Failure{Change: c, Board: board, Why: r.Why, Finding: r.Finding()}
}
