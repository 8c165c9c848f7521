package bootstrap

import (
	"slices"

	"muster/internal/problem"
	"muster/internal/quote"
)

// RescuedCluster returns the ID of the cluster whose database must be saved as a snapshot before the action archives
// it, or "". The owner gives up damaged data only when no quorum replaces it. If the damage is in the log, the database
// may then be the newest copy of the cluster.
func RescuedCluster(s State, a Action) string {
	if a.Row != Damaged || s.Order != OrderYield {
		// Without the operator's command, damaged data is archived only when a quorum replaces it.
		return ""
	}
	if s.Disk.State != DiskDamaged && !s.Disk.ownLogFails() {
		// The row also covers data that is missing or unexplained.
		return ""
	}
	own := ownCluster(s)
	if s.Disk.Cluster != "" && s.Disk.Cluster != own {
		// The data is another cluster's. Data without an ID is saved, because a log whose first sector is bad does not
		// name its cluster.
		return ""
	}
	return own
}

// newestKept returns this board's best snapshot to recover its cluster from, or the zero value. That is the latest
// verified one, unless the copy of a stopped database has a higher revision.
func newestKept(s State) (best KeptSnapshot) {
	for _, k := range s.Kept {
		switch {
		case k.Cluster != ownCluster(s):
		case k.Verified && k.Revision >= best.Revision:
			return k
		case k.Verified:
			return best // snapshotRefusal refuses all earlier ones
		case k.Stopped && k.Revision > best.Revision:
			best = k
		}
	}
	return best
}

// allDataLostRemedy names a rescued database if that has the newest data.
func allDataLostRemedy(s State) problem.Remedy {
	remedy := problem.AllDataGone.Remedy()
	switch r, found := usableRescue(s); {
	case found && r.Board == s.Self.ID:
		remedy = problem.DatabaseRescued.Remedy(r.Snapshot, r.Name)
	case found:
		remedy = problem.DatabaseRescuedThere.Remedy(quote.Shell(r.Snapshot), r.Name).At(r.Board)
	}
	return remedy.After(powerOnRescuer(s))
}

// YieldNeedsRescue reports whether `agent yield` would archive a database that no other board is seen to replace.
func YieldNeedsRescue(s State) bool {
	s.Order = OrderYield
	return RescuedCluster(s, decide(s)) != "" && !clusterSeen(s) &&
		!slices.ContainsFunc(holders(s), func(p Peer) bool { return p.State != Damaged })
}
