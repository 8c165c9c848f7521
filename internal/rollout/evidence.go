package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Texts for the reason of a failure. They are used by the guard, the root process that supervises an upgrade, and by
// [Record.Started].
const (
	WhyInterrupted = "the installation was interrupted"
	WhyRebooted    = "the board started"
)

// Evidence says how strongly a failure suggests that the change is at fault.
type Evidence int

// The grades of evidence, from the weakest to the strongest.
const (
	NoEvidence Evidence = iota // the change was cancelled, or never ran
	Doubtful                   // the fault may be outside the board, or is unknown
	Suspect                    // the fault is either in the change or in that one board
	Conclusive
)

// Evidence returns how strongly a single failure with this cause suggests that the change is at fault.
func (c Cause) Evidence() Evidence {
	switch c {
	case CauseInstall, CauseFailedElsewhere:
		return NoEvidence
	case CauseSilent, CauseCrash, CauseEndpoint, CauseCheck:
		return Suspect
	case CauseChange:
		return Conclusive
	}
	return Doubtful
}

// Against returns the evidence that this failure provides against a version.
func (f Failure) Against(version string) Evidence {
	if f.Kind != Package || f.To != version || f.Board == "" {
		return NoEvidence
	}
	return f.Reason().Cause.Evidence()
}

// Against returns the combined evidence of all failures against a version. Suspect failures on two different boards
// count as Conclusive.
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

// WithBadPackage records that a board is rolling back a package. It returns the journal unchanged if the version has
// already failed on some board and this failure does not strengthen the evidence. attempt identifies the upgrade, or
// the rollback window that followed it.
func (j Journal) WithBadPackage(c Change, board, attempt string, r Reason) Journal {
	f := FailureOf(c, board, r)
	f.Finding.Attempt = Tag(strings.TrimSuffix(attempt, probationSuffix))
	with := Journal{Failures: append(slices.Clone(j.Failures), f)}
	if with.Against(c.To) == j.Against(c.To) && slices.ContainsFunc(j.Failures, func(f Failure) bool {
		return f.Kind == Package && f.To == c.To && f.Board != ""
	}) {
		return j
	}
	// Give the failure its own ID, because a merge keeps only one failure for each ID and might keep the weaker one.
	if known, _ := j.failureByID(c.ID); known.Board != "" {
		f.ID = fmt.Sprint(c.ID, "+", r.Cause.Evidence(), f.Finding.Attempt)
	}
	return j.WithFailure(f)
}

// Outweighed reports whether the board on which f happened has also reported stronger evidence against the same
// package.
func (j Journal) Outweighed(f Failure) bool {
	return slices.ContainsFunc(j.Failures, func(o Failure) bool {
		same := o.Board == f.Board || f.Finding.Attempt != "" && o.Finding.Attempt == f.Finding.Attempt
		return f.Kind == Package && same && o.Against(f.To) > f.Against(f.To)
	})
}

// wayBackPrefix, followed by the Tag of a version, is the ID under which the operator cancels the rollback from that
// version.
const wayBackPrefix = "back-from-"

// WayBack returns the change that stands for the rollback from a version. Cancelling it lets boards keep that version
// although it has failed. Its To is empty, so that it does not count as a failure of any version.
func WayBack(version string) Change {
	return Change{ID: wayBackPrefix + Tag(version), Kind: Package, From: version}
}

// Keeps reports whether the operator has cancelled the rollback from a version.
func (j Journal) Keeps(version string) bool {
	_, cancelled := j.failureByID(WayBack(version).ID)
	return cancelled
}
