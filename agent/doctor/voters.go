package doctor

import (
	"fmt"
	"slices"
	"strconv"

	"muster/bootstrap"
	"muster/internal/problem"
)

// fewVoters reports a margin below the wanted one, unless a broken finding accounts for it.
func fewVoters(f fleet, found []Finding) []Finding {
	if f.asker == nil || slices.ContainsFunc(found, func(x Finding) bool { return x.Grade == Broken }) {
		return nil
	}
	wanted, _ := strconv.Atoi(f.asker.report.Settings["voters"]) // 0 where its version does not tell
	working := len(f.where((*board).mayVote))
	if working >= wanted {
		return nil
	}
	return []Finding{FindingAt(nil, problem.FewVoters.Found(
		fmt.Sprintf("the profile asks for `voters: %d`, and doctor finds %d at work", wanted, working)))}
}

// mayVote reports whether a board's voter works, or nothing shows that it does not.
func (b *board) mayVote() bool {
	switch {
	case b.excused:
		return b.Voter
	case b.survey != nil && b.survey.Quorum != nil:
		return *b.survey.Quorum
	case b.report != nil:
		// A board makes no read while its etcd is not ready.
		return b.report.Role == "voter" && (b.survey == nil || b.report.Standing != string(bootstrap.Busy))
	}
	return b.Voter && b.Alive
}
