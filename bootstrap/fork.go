package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// unverifiedFor is how long a member waits for the history of a leader that it has refused to follow.
const unverifiedFor = 10 * time.Second

func serves(h logHolder) bool { return h.Healthy }

func holderNames(all []logHolder) string {
	var names []string
	for _, h := range all {
		names = append(names, h.Name)
	}
	return someOf(names)
}

// outvoted names the boards of another history, unless this member's own side can form a quorum and theirs has none.
// serving reports whether their side has a quorum.
func outvoted(s State) (by []logHolder, serving bool) {
	same, forked, unknown := byHistory(s)
	if s.Etcd.Fault == FaultUnverified && s.Now.Sub(s.Etcd.Ended) >= unverifiedFor {
		// Nobody knows where the leader's era began. Archiving this data and joining afresh is safe either way.
		forked = append(forked, slices.DeleteFunc(unknown, func(h logHolder) bool { return !h.Healthy })...)
	}
	if len(forked) == 0 || slices.ContainsFunc(same, serves) && !slices.ContainsFunc(forked, serves) {
		return nil, false
	}
	if slices.ContainsFunc(forked, serves) {
		return forked, true
	}
	members, votes := storedMembers(s), 1
	for _, h := range same {
		if m := listed(members, h.Member); m != nil && !m.Learner {
			votes++
		}
	}
	if votes > voterCount(members)/2 {
		return nil, false
	}
	return forked, false
}

func forkSay(s State, by []logHolder) string {
	return fmt.Sprintf("the log here has committed entries, up to %s, that are not in the history on %s: a voter "+
		"started from an old disk while this board was away", s.Disk.History.Commit, holderNames(by))
}

// fork decides for a stopped member whose log may not belong to the history of the others. It is false where the
// member can start.
func fork(s State, row Row) (Action, bool) {
	if by, serving := outvoted(s); len(by) > 0 {
		return giveUp(s, Forked, serving && withoutMe(s), forkSay(s, by),
			"this data is kept and not started; switch on the other voters: the side that has a quorum goes on, and "+
				"the other one reports its lost writes; "+byOrder), true
	}
	if a, ok := deferToHolder(s, row); ok {
		return a, true
	}
	if s.Etcd.Fault != FaultUnverified || s.Now.Sub(s.Etcd.Ended) >= unverifiedFor {
		return Action{}, false
	}
	own := Era(s.Disk.History.Commit.Term)
	if slices.ContainsFunc(logHolders(s), func(h logHolder) bool {
		return h.at.After(s.Etcd.Ended) && Era(h.history.Last.Term) != own && h.continues(s)
	}) {
		return Action{}, false
	}
	return Action{Do: Wait, Row: row, WaitsFor: []string{"cluster"}, Again: tend,
		Why: "a voter has started without witnesses; the other boards are asked whether their history has all that " +
			"is committed here"}, true
}

// deferToHolder prevents a fork where a majority lacks committed entries and their holder is on. The members that lack
// them could elect each other, so fewer than a majority of them start until the holder leads.
func deferToHolder(s State, row Row) (Action, bool) {
	same, _, _ := byHistory(s)
	if len(same) == 0 || withoutMe(s) || slices.ContainsFunc(same, serves) {
		return Action{}, false
	}
	holder := slices.MaxFunc(same, func(a, b logHolder) int {
		return cmp.Compare(a.history.Commit.Index, b.history.Commit.Index)
	})
	top, members, ahead := holder.history.Commit, knownMembers(s), 0
	for _, h := range same {
		if m := listed(members, h.Member); m != nil && !m.Learner && top.Newer(h.history.Last) &&
			(h.runs() || h.Member < s.Disk.Member && StandingOf(h.Peer) != Wrong) {
			ahead++
		}
	}
	waited := s.Now.Sub(later(later(holder.Since, s.Inquiring), s.Etcd.Ended)) >= vouching
	if !top.Newer(s.Disk.History.Last) || ahead < voterCount(members)/2 || waited && !s.Want.WitnessRequired {
		return Action{}, false
	}
	return Action{Do: Wait, Row: row, WaitsFor: []string{holder.Name}, Again: tend,
		Why: fmt.Sprintf("%s has committed entries, up to %s, that most voters lack; etcd starts here once that "+
			"board leads a quorum", holder.Name, top),
		Hint: "if etcd does not start on " + holder.Name + ", `agent status` there says why"}, true
}

// forkedRunning stops a member without a leader whose history the others do not share: it would keep winning or
// disturbing their elections.
func forkedRunning(s State) (Action, bool) {
	if s.Etcd.Quorum != QuorumLost {
		return Action{}, false
	}
	by, _ := outvoted(s)
	if len(by) == 0 {
		return Action{}, false
	}
	return Action{Do: Stop, Row: Forked, Why: forkSay(s, by)}, true
}

// sameHistory reports whether a remembered log position may belong to the history on this disk. A position on the
// other side of a fork says nothing about the age of the disk.
func sameHistory(s State, remembered Mark) bool {
	own := s.Disk.History.Commit
	if Era(remembered.Term) < Era(own.Term) {
		return false
	}
	forked, _ := lineageOf(s.Disk.Cluster, s.Disk.History.Branches, s.Ledger.Branches).forked(remembered, own)
	return !forked
}
