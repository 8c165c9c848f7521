package bootstrap

import (
	"slices"

	"muster/internal/problem"
	"muster/internal/quote"
)

// snapshotRemedy says how to go on from a snapshot when no living board has data. It returns no remedy where such an
// order would be refused.
func snapshotRemedy(s State) problem.Remedy {
	s.Gone = nil
	s.Gone = mayHoldData(s)
	if s.Plan == nil || s.Disk.State != DiskEmpty || clusterSeen(s) || restoreRefusal(s) != "" {
		return problem.Remedy{}
	}
	snapshot, where, newest := "FILE", "with a snapshot that you saved", int64(0)
	if i := slices.IndexFunc(s.Kept, func(k KeptSnapshot) bool { return k.Verified && k.Cluster == ownCluster(s) }); i >= 0 {
		snapshot, where, newest = s.Kept[i].Name, "on "+BoardNames(s)[s.Self.ID], s.Kept[i].Revision
	}
	for _, p := range s.Peers {
		if p.Alive && p.Snapshot > newest {
			snapshot, where, newest = "SNAPSHOT", "on "+called(s, p)+", where `agent snapshot list` names it", p.Snapshot
		}
	}
	if len(s.Gone) == 0 {
		return problem.RecoverFromSnapshot.Remedy(snapshot, where)
	}
	arguments := snapshot
	for _, name := range s.Gone {
		arguments += " --gone " + quote.Shell(name)
	}
	return problem.RecoverFromSnapshotWithout.Remedy(someOf(s.Gone), arguments, where)
}

// noDataRefusal tells a board without data where a recovery can start.
func noDataRefusal(s State) string {
	const lacks = "this board has no data of the cluster"
	switch remedy := snapshotRemedy(s).String(); {
	case remedy != "":
		return lacks + ", nor has any other that is on; " + remedy
	case dataHolders(s) == nil:
		return lacks + ", nor has any other that is on; switch on one that has, or use `agent recover --from SNAPSHOT`"
	}
	return lacks + "; run the command on a board that has" + orNothing(" (%s)", dataHolders(s))
}
