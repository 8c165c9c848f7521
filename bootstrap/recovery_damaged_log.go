package bootstrap

import "slices"

// RescuedCluster returns the ID of the cluster whose database must be saved as a snapshot before the action archives
// it, or "". The owner gives up damaged data only when no quorum replaces it. If the damage is in the log, the database
// may then be the newest copy of the cluster.
func RescuedCluster(s State, a Action) string {
	if a.Row != Damaged || s.Request != RequestYield {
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

// YieldNeedsRescue reports whether `agent yield` would archive a database that no other board is seen to replace.
func YieldNeedsRescue(s State) bool {
	s.Request = RequestYield
	return RescuedCluster(s, decide(s)) != "" && !clusterSeen(s) &&
		!slices.ContainsFunc(holders(s), func(p Peer) bool { return p.State != Damaged })
}
