package rollout

import (
	"fmt"
	"slices"
	"strings"
)

// Causes of sickness that may lie outside the board. Failures in journals hold these words, so they never change.
const (
	SickNoQuorum = "no quorum of the cluster answers it"
	SickNoLeader = "its member has no leader"
	SickBehind   = "its member has not caught up"
	SickAlone    = "no other board answers it"
	SickState    = `its state is "`
)

// Reasons of failures that say little or nothing about a version. Released guards write them too.
const (
	WhyInterrupted = "the installation was interrupted"
	WhyRebooted    = "the board started"
	whyDpkg        = "dpkg"
)

// Evidence is what a failure says against a version.
type Evidence int

// The grades of evidence.
const (
	NoEvidence Evidence = iota // it was cancelled, or never ran
	Doubtful                   // a lost cable or power cuts fail the gate in the same way
	Conclusive
)

// Against goes by the text, which is all that released versions store and pass on.
func (f Failure) Against(version string) Evidence {
	switch {
	case f.Kind != Package || f.To != version || f.Board == "", f.Why == WhyInterrupted,
		strings.HasPrefix(f.Why, whyDpkg):
		return NoEvidence
	case slices.ContainsFunc([]string{WhyRebooted, SickState, SickNoQuorum, SickNoLeader, SickBehind, SickAlone},
		func(words string) bool { return strings.Contains(f.Why, words) }):
		return Doubtful
	}
	return Conclusive
}

// WithBadPackage records that a board goes back from a package, unless as much is known against that version already.
func (j Journal) WithBadPackage(c Change, board, why string) Journal {
	news := Failure{Change: c, Board: board, Why: why}.Against(c.To)
	if slices.ContainsFunc(j.Failures, func(f Failure) bool {
		return f.Kind == Package && f.To == c.To && f.Board != "" && f.Against(c.To) >= news
	}) {
		return j
	}
	if known, _ := j.failureByID(c.ID); known.Board != "" {
		c.ID = fmt.Sprint(c.ID, "+", news) // a merge keeps one failure of each ID, and could prefer the weaker
	}
	return j.WithFailure(Failure{Change: c, Board: board, Why: why})
}
