package rollout

import (
	"fmt"
	"slices"
)

// Reasons that the guard gives.
const (
	WhyInterrupted = "the installation was interrupted"
	WhyRebooted    = "the board started"
)

// Evidence is what a failure says against a change.
type Evidence int

// The grades of evidence.
const (
	NoEvidence Evidence = iota // the change was cancelled, or never ran
	Doubtful                   // the fault may lie outside the board, or is unknown
	Suspect                    // the fault lies in the change or in that one board
	Conclusive
)

// Evidence returns what one failure with this cause says against the change.
func (c Cause) Evidence() Evidence {
	switch c {
	case CauseInstall, CauseRecalled:
		return NoEvidence
	case CauseSilent, CauseCrash, CauseEndpoint, CauseCheck:
		return Suspect
	case CauseChange:
		return Conclusive
	}
	return Doubtful
}

// Against returns what the failure says against a version.
func (f Failure) Against(version string) Evidence {
	if f.Kind != Package || f.To != version || f.Board == "" {
		return NoEvidence
	}
	return f.Reason().Cause.Evidence()
}

// WithBadPackage records that a board goes back from a package, unless as much is known against that version already.
func (j Journal) WithBadPackage(c Change, board string, r Reason) Journal {
	news := r.Cause.Evidence()
	if slices.ContainsFunc(j.Failures, func(f Failure) bool {
		return f.Kind == Package && f.To == c.To && f.Board != "" && f.Against(c.To) >= news
	}) {
		return j
	}
	if known, _ := j.failureByID(c.ID); known.Board != "" {
		c.ID = fmt.Sprint(c.ID, "+", news) // a merge keeps one failure of each ID, and could prefer the weaker
	}
	return j.WithFailure(FailureOf(c, board, r))
}
