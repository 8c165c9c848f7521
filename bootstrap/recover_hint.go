package bootstrap

import (
	"fmt"
	"slices"

	"muster/internal/quote"
)

// snapshotRemedy says how to go on from a snapshot when no living board has data. It returns "" where such an order
// would be refused.
func snapshotRemedy(s State) string {
	s.Gone = nil
	s.Gone = mayHoldData(s)
	if s.Plan == nil || s.Disk.State != DiskEmpty || clusterSeen(s) || restoreRefusal(s) != "" {
		return ""
	}
	arguments, where, newest := "FILE", "with a snapshot that you saved", int64(0)
	if i := slices.IndexFunc(s.Kept, func(k KeptSnapshot) bool { return k.Verified && k.Cluster == ownCluster(s) }); i >= 0 {
		arguments, where, newest = s.Kept[i].Name, "on "+BoardNames(s)[s.Self.ID], s.Kept[i].Revision
	}
	for _, p := range s.Peers {
		if p.Alive && p.Snapshot > newest {
			arguments, where, newest = "SNAPSHOT", "on "+called(s, p)+", where `agent snapshot list` names it", p.Snapshot
		}
	}
	condition := "if the data is lost for good, "
	for _, name := range s.Gone {
		arguments += " --gone " + quote.Shell(name)
	}
	if len(s.Gone) > 0 {
		condition += "keep " + someOf(s.Gone) + " switched off and "
	}
	return condition + fmt.Sprintf("run `agent recover --from %s` %s; writes after that snapshot are lost", arguments, where)
}

// noDataRefusal tells a board without data where a recovery can start.
func noDataRefusal(s State) string {
	const lacks = "this board has no data of the cluster"
	switch remedy := snapshotRemedy(s); {
	case remedy != "":
		return lacks + ", nor has any other that is on; " + remedy
	case dataHolders(s) == nil:
		return lacks + ", nor has any other that is on; switch on one that has, or use `agent recover --from SNAPSHOT`"
	}
	return lacks + "; run the command on a board that has" + orNothing(" (%s)", dataHolders(s))
}
