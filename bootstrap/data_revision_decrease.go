package bootstrap

import (
	"cmp"
	"fmt"
	"slices"

	"muster/internal/problem"
)

// Cheap cards can forget writes that they have confirmed. If a majority of the voters' cards do so in one power cut,
// acknowledged writes are gone, and no log shows it: witnesses remember only positions that are some seconds old. A
// cluster's revision never falls otherwise, so a board that has seen a later one is the evidence.

// RevisionRead is a revision that a board has read from a quorum. The zero value means none.
type RevisionRead struct {
	Revision int64  `json:"revision"`
	Cluster  string `json:"cluster"`
}

// Rewind records that a cluster's revision fell. The zero value means none.
type Rewind struct {
	RevisionRead
	To      int64 `json:"to"`                // the lowest revision that was read afterwards
	Settled bool  `json:"settled,omitempty"` // dismissed, or explained by another report; it is final
}

// rewindsKept bounds the open rewinds of one cluster, of which each witness may add one. They make a single warning. The
// settled ones all stay, or another board's copy would open them again.
const rewindsKept = 16

// Then compares this reading of the revision with a later one, which was requested after this one had been answered.
func (s RevisionRead) Then(later RevisionRead) Rewind {
	if later.Cluster != s.Cluster || later.Revision >= s.Revision {
		return Rewind{}
	}
	return Rewind{RevisionRead: s, To: later.Revision}
}

// mergeRewinds unites lists of rewinds, the highest revision first.
func mergeRewinds(lists ...[]Rewind) (merged []Rewind) {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b Rewind) int {
		return cmp.Or(cmp.Compare(b.Revision, a.Revision), cmp.Compare(a.Cluster, b.Cluster))
	})
	for _, r := range all {
		if last := len(merged) - 1; last >= 0 && merged[last].RevisionRead == r.RevisionRead {
			merged[last].To, merged[last].Settled = min(merged[last].To, r.To), merged[last].Settled || r.Settled
		} else {
			merged = append(merged, r)
		}
	}
	open := map[string]int{}
	return slices.DeleteFunc(merged, func(r Rewind) bool {
		if r.Settled {
			return false
		}
		open[r.Cluster]++
		return open[r.Cluster] > rewindsKept
	})
}

// RewindsSettled returns the news that settles the open rewinds. It is empty if there are none.
func (l Ledger) RewindsSettled() (news Ledger) {
	for _, r := range l.Rewinds {
		if !r.Settled {
			r.Settled = true
			news.Rewinds = append(news.Rewinds, r)
		}
	}
	return news
}

// Rewound returns the news of a rewind that this board has found, if any. Two other reports account for rewinds: a
// fork, whose archive still has the writes, and a corrupt member, which answers with a revision of its own.
func Rewound(s State, found Rewind) (news Ledger) {
	if found != (Rewind{}) {
		news.Rewinds = []Rewind{found}
	}
	forked := slices.ContainsFunc(s.Ledger.Open(), func(w LostWrites) bool { return w.Forked && !w.Unsure })
	if forked || s.Row == Corrupt || s.Warns(problem.CorruptAlarm.ID) {
		return s.Ledger.Merge(news).RewindsSettled()
	}
	return news
}

// revisionDecreaseWarning warns of the open rewinds of this board's cluster as one, since each witness has seen another
// revision.
func revisionDecreaseWarning(s State) []problem.Problem {
	var all Rewind
	for _, r := range s.Ledger.Rewinds {
		if r.Settled || r.Cluster != ownCluster(s) {
			continue
		}
		all = cmp.Or(all, r)
		all.To = min(all.To, r.To)
	}
	if all == (Rewind{}) {
		return nil
	}
	return Warn(problem.ForgottenWrites.Found(fmt.Sprintf("acknowledged writes were lost: a board saw the cluster at "+
		"revision %d, but it was later back at revision %d. Either the voters' disks lost writes that they had "+
		"confirmed, or old disk images were restored", all.Revision, all.To)))
}
