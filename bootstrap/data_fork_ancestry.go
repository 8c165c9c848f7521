package bootstrap

import (
	"cmp"
	"slices"
)

// Raft assumes that no disk loses synced writes. If one does, a majority can form that lacks committed entries, and the
// log forks. Raft cannot detect a fork in which both sides use the same terms. So a member that starts without
// witnesses first skips to a random, much later term. The terms are divided into eras. Within an era there is one
// history, and the eras of a cluster form a tree whose edges are Branch values.

const (
	// eraTerms is the number of terms in an era: far more elections than a cluster holds in its life.
	eraTerms = 1_000_000
	// EraSkip is the largest number of eras that one start skips. Two starts from the same image pick the same era with
	// a probability of 1/EraSkip.
	EraSkip = 100_000
	// branchesKept bounds the branches that a board keeps of one cluster.
	branchesKept = 128
)

// Era is the era of a raft term.
func Era(term uint64) uint64 { return term / eraTerms }

// OpensEra reports whether term is that of an era's first election. Only its winner may write an era's first entry.
func OpensEra(term uint64) bool { return term%eraTerms == 1 }

// SkipTerm returns the first term of the era that is eras after the era of term.
func SkipTerm(term, eras uint64) uint64 { return (Era(term) + eras) * eraTerms }

// Branch records where an era of a cluster began. Era 0 has one only if the cluster was made by a recovery.
type Branch struct {
	Cluster string `json:"cluster"`
	Era     uint64 `json:"era"`
	// From is the last log entry before the era.
	From LogPosition `json:"from,omitzero"`
	// Revision is a lower bound on the cluster's revision at From; 0: unknown.
	Revision int64 `json:"revision,omitempty"`
	// Committed is set if a recovery has kept writes that were not known to be committed. It is the revision before
	// them.
	Committed int64 `json:"committed,omitempty"`
	// Source is the snapshot that the cluster was made from, if the plan does not name the snapshot's cluster.
	Source RevisionRead `json:"source,omitzero"`
}

// History is the position of one member's log in the tree of eras. The zero value is a board without a member.
type History struct {
	Cluster string      `json:"cluster,omitempty"`
	Member  string      `json:"member,omitempty"`
	Last    LogPosition `json:"last,omitzero"`   // the last entry, committed or not
	Commit  LogPosition `json:"commit,omitzero"` // the last entry that is known to be committed
	// Unsure is the last write after Commit; zero: none. etcd syncs the commit index late, so a client may have had an
	// answer for it.
	Unsure LogPosition `json:"unsure,omitzero"`
	// Branches are the branches found in the log itself, committed or not.
	Branches []Branch `json:"branches,omitempty"`
}

// Applied returns the history of a running member that has applied the entry m.
func (h History) Applied(m LogPosition) History {
	if m.Newer(h.Commit) {
		h.Commit = m
	}
	if !h.Unsure.Newer(m) {
		h.Unsure = LogPosition{}
	}
	if Era(m.Term) != Era(h.Last.Term) && m.Index >= h.Last.Index || m.Newer(h.Last) {
		h.Last = m
	}
	return h
}

// Ledger returns the branches whose era has a committed entry. Only those are valid for every member.
func (h History) Ledger() Ledger {
	return Ledger{Branches: slices.DeleteFunc(slices.Clone(h.Branches), func(b Branch) bool {
		return b.Era > Era(h.Commit.Term) || b.From.Index >= h.Commit.Index
	})}
}

// Lineage is a set of branches of one cluster. Of two branches for the same era, the first counts.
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

// contains reports whether the history that leads to the entry tip contains the committed entry m.
func (l Lineage) contains(tip, m LogPosition) (yes, known bool) {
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

// drops reports whether the history that leads to tip has left the era of the entry m without that entry.
func (l Lineage) drops(tip, m LogPosition) bool {
	shared, known := l.contains(tip, m)
	return m.known() && Era(tip.Term) > Era(m.Term) && known && !shared
}

// forked reports whether two committed entries belong to histories of which neither continues the other.
func (l Lineage) forked(a, b LogPosition) (yes, known bool) {
	if !a.known() || !b.known() {
		return false, false
	}
	if Era(a.Term) < Era(b.Term) {
		a, b = b, a
	}
	shared, known := l.contains(a, b)
	return known && !shared, known
}

// forkRevision returns a revision up to which the histories of two entries hold the same keys; 0: unknown.
func (l Lineage) forkRevision(a, b LogPosition) int64 {
	var left []Branch // the branches by which the two histories leave their last common era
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
			cmp.Compare(a.From.Index, b.From.Index),
			// A board's stored ledger may lack these two.
			cmp.Compare(b.Committed, a.Committed), cmp.Compare(b.Source.Revision, a.Source.Revision))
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
