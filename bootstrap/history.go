package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
)

// Mark is how far a member's log goes: the term and the index of an entry. The zero
// value is not known.
//
// Of a running member it is the last entry that it has applied, as of some seconds
// ago: by then the entry is on its disk. Of a stopped one it is the end of the log on
// its disk and the last term in it. What a member has applied is committed and never
// taken back, so neither number of a healthy disk is ever below one that was shown.
type Mark struct {
	Term  uint64 `json:"term,omitempty" badge:"t"`
	Index uint64 `json:"index,omitempty" badge:"i"`
}

// String is term/entry, such as "2/1012".
func (m Mark) String() string {
	if m == (Mark{}) {
		return "not known"
	}
	return fmt.Sprintf("%d/%d", m.Term, m.Index)
}

// known reports whether there is an entry of that term and index.
func (m Mark) known() bool { return m.Term > 0 && m.Index > 0 }

// Beyond reports whether a disk whose log ends at o lacks what m shows: a later entry,
// or a later term, in which its member may have voted.
func (m Mark) Beyond(o Mark) bool { return m.Term > o.Term || m.Index > o.Index }

// Newer reports whether a log whose last entry is m has what one that ends at o lacks. It is how raft compares logs
// before it gives a vote (Ongaro, Consensus, 3.6.1): by the last entry's term, then by its index.
func (m Mark) Newer(o Mark) bool {
	return m.Term > o.Term || m.Term == o.Term && m.Index > o.Index
}

// Max is the further of two marks, in each number.
func (m Mark) Max(o Mark) Mark {
	return Mark{max(m.Term, o.Term), max(m.Index, o.Index)}
}

// Raft assumes that no disk forgets. If one does, a majority can form that lacks committed entries, and the log forks.
// Raft cannot detect a fork in which both sides use the same terms. So a member that starts without witnesses first
// skips to a random, much later term. The terms of one such stretch are an era. Within an era there is one history,
// and the eras of a cluster form a tree whose edges are Branch values.

const (
	// eraTerms is the number of terms in an era: far more elections than a cluster holds in its life.
	eraTerms = 1_000_000
	// EraSkip is the largest number of eras that one start skips. Two starts from the same image draw the same era
	// once in that many times.
	EraSkip = 100_000
	// branchesKept bounds the branches that a board keeps of one cluster.
	branchesKept = 128
)

// Era is the era of a raft term.
func Era(term uint64) uint64 { return term / eraTerms }

// SkipTerm is the first term of the era that lies so many eras after the one of term.
func SkipTerm(term, eras uint64) uint64 { return (Era(term) + eras) * eraTerms }

// Branch records where an era of a cluster began. Era 0 has one only if the cluster was made by a recovery.
type Branch struct {
	Cluster string `json:"cluster"`
	Era     uint64 `json:"era"`
	// From is the last log entry before the era.
	From Mark `json:"from,omitzero"`
	// Revision is a revision that the keys had reached by then; 0: not known. It may be too low, never too high.
	Revision int64 `json:"revision,omitempty"`
}

// History is the position of one member's log in the tree of eras. The zero value is a board without a member.
type History struct {
	Cluster string `json:"cluster,omitempty"`
	Member  string `json:"member,omitempty"`
	Last    Mark   `json:"last,omitzero"`   // the last entry, committed or not
	Commit  Mark   `json:"commit,omitzero"` // the last entry that is known to be committed
	// Branches are those that the log itself shows, committed or not.
	Branches []Branch `json:"branches,omitempty"`
}

// Applied returns the history of a running member that has applied the entry m.
func (h History) Applied(m Mark) History {
	if m.Newer(h.Commit) {
		h.Commit = m
	}
	if Era(m.Term) != Era(h.Last.Term) && m.Index >= h.Last.Index || m.Newer(h.Last) {
		h.Last = m
	}
	return h
}

// Ledger returns the branches whose era has a committed entry. Only those hold for every member.
func (h History) Ledger() Ledger {
	return Ledger{Branches: slices.DeleteFunc(slices.Clone(h.Branches), func(b Branch) bool {
		return b.Era > Era(h.Commit.Term) || b.From.Index >= h.Commit.Index
	})}
}

// Lineage is a set of branches of one cluster. Where two name the same era, the first counts.
type Lineage struct{ Branches []Branch }

// lineageOf collects the branches of a cluster.
func lineageOf(cluster string, sets ...[]Branch) Lineage {
	return Lineage{slices.DeleteFunc(slices.Concat(sets...), func(b Branch) bool { return b.Cluster != cluster })}
}

// ancestry lists the branches that lead to an era, the latest first, as far back as they are known.
func (l Lineage) ancestry(era uint64) []Branch {
	var path []Branch
	for era > 0 {
		i := slices.IndexFunc(l.Branches, func(b Branch) bool { return b.Era == era && Era(b.From.Term) < era })
		if i < 0 {
			break
		}
		path, era = append(path, l.Branches[i]), Era(l.Branches[i].From.Term)
	}
	return path
}

// contains reports whether the history that leads through the entry tip also has the committed entry m.
func (l Lineage) contains(tip, m Mark) (yes, known bool) {
	era, want := Era(tip.Term), Era(m.Term)
	if era == want {
		return true, true
	}
	for _, b := range l.ancestry(era) {
		if era = Era(b.From.Term); era == want {
			return m.Index <= b.From.Index, true
		}
	}
	return false, era < want
}

// forked reports whether two committed entries lie in histories of which neither continues the other.
func (l Lineage) forked(a, b Mark) (yes, known bool) {
	if !a.known() || !b.known() {
		return false, false
	}
	if Era(a.Term) < Era(b.Term) {
		a, b = b, a
	}
	shared, known := l.contains(a, b)
	return known && !shared, known
}

// forkRevision is a revision up to which the histories through two entries hold the same keys; 0: not known.
func (l Lineage) forkRevision(a, b Mark) int64 {
	var left []Branch // by which the two histories leave the latest era that they share
	for x, y := Era(a.Term), Era(b.Term); x != y; {
		if x < y {
			x, y = y, x
		}
		path := l.ancestry(x)
		if len(path) == 0 {
			return 0
		}
		x = Era(path[0].From.Term)
		left = append(slices.DeleteFunc(left, func(b Branch) bool { return Era(b.From.Term) > max(x, y) }), path[0])
	}
	if len(left) == 0 {
		return 0
	}
	return slices.MinFunc(left, func(a, b Branch) int { return cmp.Compare(a.From.Index, b.From.Index) }).Revision
}

// mergeBranches unites sets of committed branches, and drops the oldest eras of a cluster beyond branchesKept.
func mergeBranches(sets ...[]Branch) []Branch {
	all := slices.Concat(sets...)
	slices.SortFunc(all, func(a, b Branch) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(b.Era, a.Era), cmp.Compare(b.Revision, a.Revision),
			cmp.Compare(a.From.Index, b.From.Index))
	})
	all = slices.CompactFunc(all, func(a, b Branch) bool { return a.Cluster == b.Cluster && a.Era == b.Era })
	var kept []Branch
	for i, b := range all {
		if b.Era == 0 || i < branchesKept || all[i-branchesKept].Cluster != b.Cluster {
			kept = append(kept, b)
		}
	}
	return kept
}
