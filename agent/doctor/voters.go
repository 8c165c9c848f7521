package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// fewVoters reports a margin below the wanted one, unless a broken finding accounts for it.
func fewVoters(f fleet, outage *control.Outage, found []Finding) []Finding {
	if f.asker == nil || f.status != nil && (!f.status.Cluster.Founded || f.unasked && f.unlisted) {
		return nil
	}
	// A finding that blames no board, such as a late backup, must not hide a voter that is down.
	if slices.ContainsFunc(found, func(x Finding) bool { return isBroken(x) && (outage != nil || len(x.Boards) > 0) }) {
		return nil
	}
	down := slices.DeleteFunc(slices.Clone(cmp.Or(f.status, &control.Status{}).Margin.Down), func(name string) bool {
		return slices.ContainsFunc(f.boards, func(b *board) bool { return b.Name == name && (b.excused || b.hasQuorum()) })
	})
	if len(down) > 0 {
		return []Finding{FindingAt(down, problem.FewVoters.Found("etcd on "+join(down)+" is down or unreachable").Because(problem.VoterDown.Remedy()).
			Briefly(subject(down, " is", " are")+" down"))}
	}
	wanted, _ := strconv.Atoi(f.asker.report.Settings["voters"]) // 0 without a profile
	working := len(f.where(f.mayVote))
	if working >= wanted || slices.ContainsFunc(found, isBroken) {
		return nil
	}
	return []Finding{FindingAt(nil, problem.FewVoters.Found(
		fmt.Sprintf("the profile sets `voters: %d`, but the cluster is running with only %d", wanted, working)).
		Briefly(fmt.Sprintf("the cluster has only %d of %d voters", working, wanted)))}
}

// mayVote reports whether a board's voter works, or nothing shows that it does not.
func (f fleet) mayVote(b *board) bool {
	switch {
	case b.excused:
		return b.Voter
	case b.connectivity != nil && b.connectivity.Quorum != nil:
		return *b.connectivity.Quorum
	case b.report != nil && !f.unasked:
		// A board makes no read while its etcd is not ready.
		return b.report.Role == "voter" && (b.connectivity == nil || b.report.Standing != string(bootstrap.Busy))
	}
	return b.Voter && b.Alive
}
