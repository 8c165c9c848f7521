package bootstrap

import (
	"cmp"
	"fmt"
	"slices"

	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
)

// newerSourceRefusal refuses a recovery from used, which the operator has not named, unless used is known to be the
// newest source. --gone does not lift the refusal. It says that a board will not return, and not that the operator
// gives up writes which are known to exist, and of which there may be an external copy.
func newerSourceRefusal(s State, used Source) problem.Problem {
	newer := passedOver(s, used)
	if newer.Kind == 0 {
		return problem.Problem{}
	}
	if newer.Kind == SourceMember && used.Kind == SourceMember {
		return problem.RequestRefused.Found(fmt.Sprintf("%s has newer data: its raft log ends at term/index %s, "+
			"and this board's ends at %s", newer.Name, newer.Last, used.Last)).On(newer.Board)
	}
	verb := "may be"
	if newer.newerThan(used) {
		verb = "is"
	}
	fault := fmt.Sprintf("%s %s newer than %s", newer.text(), verb, used.text())
	var remedy problem.Remedy
	switch {
	case !newer.Online:
		fault += ", but " + newer.Name + " is offline"
		remedy = problem.NewestOffline.Remedy(newer.Name, "FILE"+goneFlags(s.Gone))
	case !newer.usable():
		remedy = problem.NewestUnannounced.Remedy(newer.Name)
	case newer.newerThan(used):
		return problem.RequestRefused.Found(fault).On(newer.Board).Because(newer.recoverRemedy(s))
	case !newer.Last.known():
		remedy = problem.NewestUnmeasured.Remedy(quote.Shell(newer.Snapshot), newer.Name)
	default:
		remedy = problem.RecoverAgain.Remedy()
	}
	older := problem.UseOlderSource.Remedy(lossText(used, newer), used.argument()+goneFlags(s.Gone), used.Name)
	return problem.RequestRefused.Found(fault).On(newer.Board).Because(remedy.At(newer.Board).Then(older.At(used.Board)))
}

// RecoveryLossWarning warns about the newer data that a recovery loses, and is zero if it loses none. The source is a
// snapshot on the given board, or that board's data if snapshot is nil. lineage has the IDs of the clusters that the
// snapshot's data has belonged to, its own last. It is nil if they are unknown.
func RecoveryLossWarning(s State, board string, snapshot *KeptSnapshot, lineage []string) problem.Problem {
	if clusterSeen(s) {
		// The operator is asked about the working cluster as a whole.
		return problem.Problem{}
	}
	used := memberSource(s, board)
	if snapshot == nil {
		lineage = []string{ownCluster(s)}
	} else {
		used = namedSnapshotSource(s, board, *snapshot)
	}
	var newer Source
	var loss string
	switch place := slices.Index(lineage, ownCluster(s)); {
	case place < 0:
		newer = newest(sources(s), func(Source) bool { return true })
		loss = "Muster cannot compare it with this snapshot, which is not known to come from the same cluster. " +
			"This recovery gives up all writes that only " + newer.Name + " has"
		if s.Plan != nil && len(lineage) > 0 && slices.Contains(s.Plan.Former, lineage[len(lineage)-1]) {
			loss = "This snapshot is from before the cluster was last recovered or restored, so this recovery gives " +
				"up all writes since the snapshot was taken"
		}
	case place < len(lineage)-1:
		// The source is of a later generation than this board knows.
	default:
		newer = passedOver(s, used)
		loss = "This recovery gives up " + lossText(used, newer)
	}
	if newer.Kind == 0 {
		return problem.Problem{}
	}
	exists := "newer data exists: "
	if !slices.Contains(lineage, ownCluster(s)) || !newer.newerThan(used) {
		exists = "newer data may exist: "
	}
	return problem.RequestRefused.Found(exists + newer.text() + ". " + loss).On(newer.Board).
		Because(newer.recoverRemedy(s).After(newer.powerOn()))
}

// lossText says how much used lacks of newer.
func lossText(used, newer Source) string {
	if writes := newer.Revision - used.Revision; used.Revision > 0 && writes > 0 {
		text := fmt.Sprintf("%s (up to revision %d)", plain.Count(int(writes), "write"), newer.Revision)
		if used.Kind == SourceMember || newer.Kind == SourceMember {
			return "about " + text // a member's log may be ahead of its database
		}
		return text
	}
	if !used.Last.known() || newer.Last.Index <= used.Last.Index {
		return "an unknown number of writes"
	}
	if newer.Kind != SourceMember && newer.Revision == used.Revision {
		return "no writes to keys, but any later changes to users, roles and leases"
	}
	return "up to " + plain.Count(int(newer.Last.Index-used.Last.Index), "write")
}

// text names the source in a sentence.
func (a Source) text() string {
	text := "snapshot " + a.Snapshot + " on " + a.Name
	switch {
	case a.Kind == SourceMember:
		text = "the data on " + a.Name
	case a.Snapshot == "":
		text = "a snapshot on " + a.Name
	}
	if a.Revision > 0 {
		text += fmt.Sprintf(" (revision %d)", a.Revision)
	}
	return text
}

// argument returns the value of --from that names the source.
func (a Source) argument() string { return quote.Shell(cmp.Or(a.Snapshot, a.Name)) }

// recoverRemedy says how to recover from the source instead of an older one.
func (a Source) recoverRemedy(s State) problem.Remedy {
	if a.Kind != SourceMember && a.Snapshot == "" {
		return problem.UseNewestSource.Remedy()
	}
	// The source's board may have been among the lost ones.
	gone := slices.DeleteFunc(slices.Clone(s.Gone), func(name string) bool { return name == a.Name || name == a.Board })
	return problem.UseNewerSource.Remedy(a.argument()+goneFlags(gone), a.Name).At(a.Board)
}

// powerOn returns the step that makes the source available, if it needs one.
func (a Source) powerOn() problem.Remedy {
	if a.Kind == 0 || a.Online {
		return problem.Remedy{}
	}
	return problem.NewestBoardOff.Remedy(a.Name, fmt.Sprint(a.Revision))
}

func goneFlags(boards []string) (flags string) {
	for _, name := range boards {
		flags += " --gone " + quote.Shell(name)
	}
	return flags
}
