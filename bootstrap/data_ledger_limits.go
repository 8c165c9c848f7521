package bootstrap

import (
	"cmp"
	"slices"

	"muster/bootstrap/founding"
)

// Each recovery adds to the ledger, and all replicated records have to fit into one message. So each board drops the
// oldest history, except for what concerns its own archive: only that board compares those entries with the cluster.
// Open reports and the branches of the present cluster are never dropped here.
const (
	// settledKept bounds the settled reports, which stop an outdated copy from opening them again. Beyond it, such a
	// report can return until its own board answers, or the operator dismisses it again.
	settledKept = 256
	// formerBranchesKept bounds the branches of former clusters. Older data is still compared when its board returns,
	// but from its first revision.
	formerBranchesKept = 1024
)

// LedgerScope is what a board needs to tell which of the ledger's entries are only history.
type LedgerScope struct {
	Plan  *founding.Plan
	Board string
	// Archive has the cluster of each entry in that board's archive, by the entry's name.
	Archive map[string]string
}

// Newest returns a settled report with a Seq above all others, so that it is the last to be dropped, and reaches every
// board. An open one stays as it is.
func (l Ledger) Newest(w LostWrites) LostWrites {
	for _, other := range l.Lost {
		if w.Settled {
			w.Seq = max(w.Seq, other.Seq+1)
		}
	}
	return w
}

// Trim returns the ledger without the history that is beyond its limits, or that nothing reads any more.
func (x LedgerScope) Trim(l Ledger) Ledger {
	l.Lost = x.trimReports(l.Lost)
	if x.Plan == nil {
		return l
	}
	age := map[string]int{} // 1 for the last former cluster
	for i, id := range x.Plan.Former {
		age[id] = len(x.Plan.Former) - i
	}
	delete(age, clusterID(x.Plan))
	// A board needs its own entry to give the next one a higher Seq.
	outdated := func(k StoredSnapshot) bool { return age[k.Cluster] > 0 && k.Board != x.Board }
	l.Snapshots = slices.DeleteFunc(slices.Clone(l.Snapshots), outdated)
	l.Rescues = slices.DeleteFunc(slices.Clone(l.Rescues), outdated)
	l.Rewinds = slices.DeleteFunc(slices.Clone(l.Rewinds), func(r Rewind) bool { return age[r.Cluster] > 0 })
	l.Branches = x.trimBranches(l.Branches, age)
	return l
}

func (x LedgerScope) trimReports(all []LostWrites) []LostWrites {
	history := slices.DeleteFunc(slices.Clone(all), func(w LostWrites) bool {
		_, archived := x.Archive[w.Archive]
		return !w.Settled || archived && w.Board == x.Board
	})
	if len(history) <= settledKept {
		return all
	}
	slices.SortStableFunc(history, func(a, b LostWrites) int { return cmp.Compare(b.Seq, a.Seq) })
	dropped := map[LostWrites]bool{}
	for _, w := range history[settledKept:] {
		dropped[w] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(w LostWrites) bool { return dropped[w] })
}

// trimBranches drops all that is known of a former cluster at once, because its end without its forks would make lost
// writes look safe. The source of a restore stays, because it tells this fleet's snapshots from those of others.
func (x LedgerScope) trimBranches(all []Branch, age map[string]int) []Branch {
	// describes returns the age of the cluster that a branch is about; 0: the present one, or an unknown one. The first
	// branch of a cluster says where the one before it ended.
	describes := func(b Branch) int {
		if b.Era == 0 && (age[b.Cluster] > 0 || b.Cluster == clusterID(x.Plan)) {
			return age[b.Cluster] + 1
		}
		return age[b.Cluster]
	}
	var ages []int
	for _, b := range all {
		if n := describes(b); n > 0 {
			ages = append(ages, n)
		}
	}
	if len(ages) <= formerBranchesKept {
		return all
	}
	slices.Sort(ages)
	archived := map[int]bool{}
	for _, cluster := range x.Archive {
		archived[age[cluster]] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(b Branch) bool {
		n := describes(b)
		return n >= ages[formerBranchesKept] && !archived[n] && b.Source.Cluster == ""
	})
}
