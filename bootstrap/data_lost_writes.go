package bootstrap

import (
	"cmp"
	"fmt"
	"slices"

	"muster/bootstrap/founding"
	"muster/internal/plain"
	"muster/internal/problem"
)

// LostWrites is the result of comparing one archive entry with the running cluster.
type LostWrites struct {
	Board   string `json:"board"` // ID of the board that holds the entry
	Name    string `json:"name"`  // name of that board
	Archive string `json:"archive"`
	// Keys is the number of keys whose last write or deletion the cluster lacks. It is valid only if Counted is set.
	Keys    int  `json:"keys"`
	Counted bool `json:"counted"`
	// Present says that all those keys exist in the cluster, with other values.
	Present bool `json:"present,omitempty"`
	Suspicion
	// Settled says that nothing is lost any more, or that the owner has dismissed the report. It is final.
	Settled bool `json:"settled,omitempty"`
	// Seq rises with each comparison. It also orders the settled reports; see [Ledger.Newest].
	Seq int `json:"seq"`
	// Sound is the Seq of the last comparison whose count can be trusted. The stored ledger may lack it; see
	// [LostWrites.Doubtful].
	Sound int `json:"sound,omitempty"`
}

// Suspicion is the reason to compare an archive entry with the running cluster.
type Suspicion struct {
	// Since is the revision after which the entry's writes are lost; 0: unknown, and the count may be too high.
	Since int64 `json:"since,omitempty"`
	// Forked says that the entry's log has forked from the cluster's. Otherwise the entry is of an earlier generation.
	Forked bool `json:"forked,omitempty"`
	// Unsure says that the cluster lacks only writes that were in flight. They were acknowledged only if a voter has
	// started from an old disk, and nothing shows whether one has.
	Unsure bool `json:"unsure,omitempty"`
}

// Suspect reports whether an archive entry may hold committed writes that the running cluster lacks. It is false
// while no quorum answers.
func Suspect(s State, c Copy) (Suspicion, bool) {
	h := Held(s)
	if !h.Known() || !c.Log.known() {
		return Suspicion{}, false
	}
	if c.Cluster == h.Cluster {
		l := lineageOf(h.Cluster, s.Ledger.Branches)
		forked, _ := l.forked(h.Log, c.Commit)
		// Gossip lags: for some seconds after a fork, the metadata still shows the era before it.
		forked = forked || c.Cause == Forked && Era(h.Log.Term) != Era(c.Commit.Term)
		unsure := !forked && l.drops(h.Log, c.Unsure)
		return Suspicion{Since: l.forkRevision(h.Log, c.Commit), Forked: true, Unsure: unsure}, forked || unsure
	}
	if s.Plan == nil || c.Cluster == "" {
		return Suspicion{}, false
	}
	return suspectOfFormer(s.Plan, s.Ledger.Branches, c)
}

// suspectOfFormer is [Suspect] for an entry of another cluster than the plan's.
func suspectOfFormer(p *founding.Plan, branches []Branch, c Copy) (Suspicion, bool) {
	line, place := append(slices.Clone(p.Former), clusterID(p)), slices.Index(p.Former, c.Cluster)
	for _, b := range branches {
		switch {
		case place < 0 && b.Source.Cluster == c.Cluster && slices.Contains(line, b.Cluster):
			return Suspicion{Since: b.Source.Revision}, !c.outlived()
		case place < 0 || b.Cluster != line[place+1] || b.Era != 0 || b.Revision == 0:
			continue
		case !b.From.known() && c.outlived():
			// Whoever restores a snapshot knows that it lacks later writes. A member's data should have them.
			return Suspicion{}, false
		}
		l := lineageOf(c.Cluster, branches)
		if forked, _ := l.forked(b.From, c.Commit); forked {
			return Suspicion{Since: l.forkRevision(b.From, c.Commit), Forked: true}, true
		}
		if b.Committed > 0 && c.Commit.Max(c.Unsure).Term > b.From.Term {
			return Suspicion{Since: b.Committed}, true // a later leader may have used those revisions for other writes
		}
		return Suspicion{Since: b.Revision}, true
	}
	// The stored ledger has no revision for the recovery. Compare only data that missed the recovery.
	return Suspicion{}, place >= 0 && (c.Cause == StaleData || c.Cause == TwoClusters)
}

// outlived reports whether the entry's cluster went on without it. Such an entry cannot tell a lost key from one that
// was deleted later. `agent yield` archives data without a quorum, so that data may be the last of its cluster.
func (c Copy) outlived() bool {
	// Restart archives a copy of writes in flight.
	return !c.Yielded && slices.Contains([]Row{Removed, Damaged, Corrupt, DiskOlder, Restart}, c.Cause)
}

// RecoveryBranches returns the branches that [Suspect] needs after a recovery. The plan's cluster is made from data of
// end.Cluster, and end says where that data ends. Each former cluster is judged by the branch of the next one. known
// are the ledger's branches.
func RecoveryBranches(p *founding.Plan, known []Branch, end Branch) []Branch {
	// The data's revisions say nothing about another cluster that it replaces: all writes of that one count.
	other := Branch{Cluster: clusterID(p), Revision: 1}
	switch i := slices.Index(p.Former, end.Cluster); i {
	case -1:
		if end.Cluster != "" {
			other.Source = RevisionRead{end.Revision, end.Cluster}
		}
		return []Branch{other}
	case len(p.Former) - 1:
		end.Cluster = clusterID(p)
		return []Branch{end}
	default:
		other.Revision = sharedRevision(p, known, end)
		end.Cluster = p.Former[i+1]
		return []Branch{other, end}
	}
}

// sharedRevision returns the revision up to which the last former cluster has the same history as data of an earlier
// one; 1 if that is unknown. A deletion is found only among the keys up to that revision.
func sharedRevision(p *founding.Plan, known []Branch, data Branch) int64 {
	between, shared := p.Former[slices.Index(p.Former, data.Cluster)+1:], data.Revision
	for _, id := range between {
		if !slices.ContainsFunc(known, func(b Branch) bool { return b.Cluster == id && b.Era == 0 }) {
			return 1
		}
	}
	for _, b := range known {
		// The plan's own branch counts, because recording it may have raised that of between[0].
		if slices.Contains(between, b.Cluster) || b.Cluster == clusterID(p) || b.Cluster == data.Cluster && b.Era != 0 {
			shared = min(shared, b.Revision, cmp.Or(b.Committed, b.Revision))
		}
	}
	return max(shared, 1)
}

// Lost reports whether a key that differs is a lost write. old and now are the revisions of its last change in the
// archive entry and in the cluster; 0: there is no such key. The entry must reach beyond Since.
func (x Suspicion) Lost(old, now int64) bool {
	switch {
	case old == 0:
		return now <= x.Since // the cluster missed its deletion
	case x.Since > 0:
		return old > x.Since
	}
	// Revisions rise from one generation to the next, but say nothing across a fork.
	return x.Forked || old > now
}

// Compared returns the report updated with the number of lost keys that a comparison found.
func (w LostWrites) Compared(keys int) LostWrites {
	w.Keys, w.Counted, w.Settled, w.Seq = keys, true, keys == 0, w.Seq+1
	w.Sound = w.Seq
	return w
}

// Doubtful reports whether a count in the stored ledger may be false. If an entry ends before Since, 0.2.0 counted all
// keys that came in between as lost deletions, and a restore by that count would remove them from the cluster.
func (w LostWrites) Doubtful() bool { return w.overwritten() && w.Sound != w.Seq }

// overwritten reports whether only a restore that replaces the cluster's values would bring anything back.
func (w LostWrites) overwritten() bool { return w.Present && w.Since > 0 }

// SalvageCommands returns the commands that list the lost keys, write them back, and dismiss the report.
func (w LostWrites) SalvageCommands() (list, restore, dismiss string) {
	since := ""
	if w.Since > 0 {
		since = fmt.Sprintf(" --after %d", w.Since)
	}
	restore = "agent restore --missing "
	if w.overwritten() && !w.Doubtful() {
		restore = "agent restore "
	}
	return "agent salvage " + w.Archive + since, restore + w.Archive + since, "agent salvage --dismiss " + w.Archive
}

// lostWrites warns of every open report, on every board.
func lostWrites(s State) []problem.Problem {
	var all []problem.Problem
	for _, w := range s.Ledger.Open() {
		keys := "an unknown number of keys"
		switch {
		case w.Counted && w.Since == 0:
			keys = "up to " + plain.Count(w.Keys, "key")
		case w.Counted:
			keys = plain.Count(w.Keys, "key")
		}
		list, restore, dismiss := w.SalvageCommands()
		where, remedy := keys+", saved in its archive entry "+w.Archive,
			problem.KeysMissing.Remedy(w.Name, list, restore, dismiss)
		switch {
		case w.Doubtful():
			remedy = problem.KeysMiscounted.Remedy(w.Name, dismiss)
		case w.overwritten():
			remedy = problem.KeysOverwritten.Remedy(w.Name, list, restore, dismiss)
		}
		holds := " has"
		if w.Doubtful() || !w.Counted && !w.Forked {
			holds = " may have" // most entries of an earlier generation have nothing that the cluster lacks
		}
		p := problem.LostWrites.Found(w.Name + holds + " committed writes that are missing from the current cluster: " +
			where)
		if w.Unsure {
			p = problem.UnsureWrites.Found(w.Name + " has writes that were in flight when the cluster stopped, and " +
				"are missing from the current cluster: " + where)
			remedy = remedy.Then(problem.KeysUnanswered.Remedy())
		}
		all = append(all, Warn(p.Because(remedy).On(w.Board))...)
	}
	return all
}
