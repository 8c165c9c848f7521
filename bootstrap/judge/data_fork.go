package judge

import (
	"slices"

	"muster/bootstrap"
)

// fork holds a start from data to rule 1: two members never serve different histories.
func (j *Judge) fork() {
	s, a := &j.s, &j.a
	if a.Do != bootstrap.Start || a.Plan != nil || a.Target != "" {
		return
	}
	j.rule(len(a.Eras.Trusted) > 0 || s.Disk.History.Commit.Index == 0,
		"a member with committed entries does not follow just any leader")
	if s.Disk.Watched || j.fresh() {
		return
	}
	silent := slices.ContainsFunc(s.Disk.Members, func(m bootstrap.Member) bool {
		return !m.Learner && m.ID != s.Disk.Member && j.answerOf(m.ID) == nil
	})
	j.rule(!silent || j.storedVoters() < 2 || a.Eras.Skip, "a start without a voter's answer begins a new era")
}

// answerOf is what the board of a member has said, or nil.
func (j *Judge) answerOf(member string) *bootstrap.WitnessAnswer {
	for i, r := range j.s.WitnessAnswers {
		if p := j.claimant(member); r.Board == j.hostOf(member).Board || p != nil && p.ID == r.Board {
			return &j.s.WitnessAnswers[i]
		}
	}
	return nil
}

// otherHistory reports whether a living member's committed entries are of another era than those here, and no known
// branch joins the two. With serving that member must have a quorum.
func (j *Judge) otherHistory(serving bool) bool {
	s := &j.s
	return slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
		if !p.Alive || p.Member == "" || p.Cluster != s.Disk.Cluster || serving && !p.Healthy {
			return false
		}
		r := j.answerOf(p.Member)
		return j.diverges(p.Log) || r != nil && r.History != nil && j.diverges(r.History.Commit)
	})
}

// acrossFork reports whether a remembered position cannot be compared with the log here.
func (j *Judge) acrossFork(m bootstrap.LogPosition) bool {
	return bootstrap.Era(m.Term) < bootstrap.Era(j.s.Disk.History.Commit.Term) || j.diverges(m) && j.hasRoot(m)
}

// diverges reports whether no known chain of branches leads from the later of m and the last committed entry here to the
// earlier.
func (j *Judge) diverges(m bootstrap.LogPosition) bool {
	late, early := m, j.s.Disk.History.Commit
	if late.Index == 0 || early.Index == 0 {
		return false
	}
	if late.Term < early.Term {
		late, early = early, late
	}
	if bootstrap.Era(late.Term) == bootstrap.Era(early.Term) {
		return false
	}
	for bootstrap.Era(late.Term) > bootstrap.Era(early.Term) {
		from, known := j.parent(late)
		if !known {
			return true
		}
		late = from
	}
	return bootstrap.Era(late.Term) != bootstrap.Era(early.Term) || late.Index < early.Index
}

// hasRoot reports whether the branches of m are known back to the era of the log here, or an earlier one.
func (j *Judge) hasRoot(m bootstrap.LogPosition) bool {
	known := true
	for known && bootstrap.Era(m.Term) > bootstrap.Era(j.s.Disk.History.Commit.Term) {
		m, known = j.parent(m)
	}
	return known
}

// parent is the last entry before the era of m.
func (j *Judge) parent(m bootstrap.LogPosition) (bootstrap.LogPosition, bool) {
	for _, b := range slices.Concat(j.s.Ledger.Branches, j.s.Disk.History.Branches) {
		if b.Cluster == j.s.Disk.Cluster && b.Era == bootstrap.Era(m.Term) && b.From.Term < m.Term {
			return b.From, true
		}
	}
	return bootstrap.LogPosition{}, false
}
