package bootstrap

import "slices"

// Eras says in which eras a member may follow a leader: those whose history has all its committed entries.
type Eras struct {
	// Trusted are those eras. If there are none, the member has nothing to lose and follows any leader.
	Trusted []uint64
	// Skip says that the member starts without witnesses, and must begin a new era first.
	Skip bool
}

// continues reports whether the other board's log is known to have every entry that is committed here.
func (h logHolder) continues(s State) bool {
	yes, _ := h.lineage(s).contains(h.history.Last, s.Disk.History.Commit)
	return yes && h.history.Last.known()
}

// erasOf is what goes with a start from data.
func erasOf(s State) Eras {
	e := Eras{Skip: s.mayBeOlder() && unwitnessed(s)}
	if !s.Disk.History.Commit.known() {
		return e
	}
	e.Trusted = []uint64{Era(s.Disk.History.Commit.Term)}
	for _, h := range logHolders(s) {
		if h.continues(s) {
			e.Trusted = append(e.Trusted, Era(h.history.Last.Term))
		}
	}
	slices.Sort(e.Trusted)
	e.Trusted = slices.Compact(e.Trusted)
	return e
}

// unwitnessed reports whether this member could be part of a majority that lacks committed entries, if its disk is
// older than it was: a voter has not shown its log, or one has committed entries that a majority lacks.
func unwitnessed(s State) bool {
	if withoutMe(s) {
		return false
	}
	members := knownMembers(s)
	if voterCount(members) < 2 {
		return s.Want.Voters > 1 // there may be more voters by now
	}
	logs, top := []Mark{s.Disk.History.Last}, Mark{}
	for _, m := range members {
		if m.Learner || m.ID == s.Disk.Member {
			continue
		}
		switch r := recallOf(s, boardOf(s, m.ID)); {
		case r == nil || r.History != nil && r.History.Member != m.ID:
			return true
		case r.History != nil:
			logs, top = append(logs, r.History.Last), top.Max(r.History.Commit)
		}
	}
	lacking := len(slices.DeleteFunc(logs, func(last Mark) bool { return last.Index >= top.Index }))
	return s.Disk.History.Last.Index < top.Index && lacking > voterCount(members)/2
}
