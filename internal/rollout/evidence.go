package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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

// Against returns what all failures say against a version. Two boards that are each suspect are conclusive.
func (j Journal) Against(version string) (sum Evidence) {
	suspect := ""
	for _, f := range j.Failures {
		e := f.Against(version)
		if e == Suspect {
			if suspect = cmp.Or(suspect, f.Finding.Attempt); suspect != f.Finding.Attempt {
				e = Conclusive
			}
		}
		sum = max(sum, e)
	}
	return sum
}

// WithBadPackage records that a board goes back from a package, if that adds to the evidence against the version.
// attempt is that of the upgrade or of its probation.
func (j Journal) WithBadPackage(c Change, board, attempt string, r Reason) Journal {
	f := FailureOf(c, board, r)
	f.Finding.Attempt = Tag(strings.TrimSuffix(attempt, probationSuffix))
	with := Journal{Failures: append(slices.Clone(j.Failures), f)}
	if with.Against(c.To) == j.Against(c.To) && slices.ContainsFunc(j.Failures, func(f Failure) bool {
		return f.Kind == Package && f.To == c.To && f.Board != ""
	}) {
		return j
	}
	// A merge keeps one failure of each ID, and could prefer the weaker.
	if known, _ := j.failureByID(c.ID); known.Board != "" {
		f.ID = fmt.Sprint(c.ID, "+", r.Cause.Evidence(), f.Finding.Attempt)
	}
	return j.WithFailure(f)
}

// displacedByRecalls returns, under IDs of their own, the failures that a merge would drop in favour of a recall. The
// agent of 0.1.0 reports its recall under the ID of the cause, without which the remaining boards would not go back.
func displacedByRecalls(all []Failure) (copies []Failure) {
	for _, f := range all {
		if f.Against(f.To) != NoEvidence && slices.ContainsFunc(all, func(o Failure) bool {
			return o.ID == f.ID && o.Board > f.Board && o.Reason().Cause == CauseRecalled
		}) {
			f.ID += "+cause"
			copies = append(copies, f)
		}
	}
	return copies
}

// Outweighed reports whether the same board has reported more against the package of a failure.
func (j Journal) Outweighed(f Failure) bool {
	return slices.ContainsFunc(j.Failures, func(o Failure) bool {
		same := o.Board == f.Board || f.Finding.Attempt != "" && o.Finding.Attempt == f.Finding.Attempt
		return f.Kind == Package && same && o.Against(f.To) > f.Against(f.To)
	})
}

// wayBackPrefix and a tag make the ID under which the owner cancels the way back from a version.
const wayBackPrefix = "back-from-"

// WayBack returns the change whose cancellation lets boards keep a version that has failed. It has no To, so that older
// boards pass it on without reading anything into it.
func WayBack(version string) Change {
	return Change{ID: wayBackPrefix + Tag(version), Kind: Package, From: version}
}

// Keeps reports whether the owner has cancelled the way back from a version.
func (j Journal) Keeps(version string) bool {
	_, cancelled := j.failureByID(WayBack(version).ID)
	return cancelled
}
