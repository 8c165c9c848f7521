package etcd

import "cmp"

// sizing holds the settings that depend on a board's memory. They may differ between the members of a cluster.
type sizing struct {
	// snapshotCount is the number of entries between two raft snapshots. Older WAL files can be deleted only after a
	// snapshot, and a start reads all entries since the last one into memory. A running server holds the last
	// catchUpEntries in memory; a member that lags further is sent the whole database.
	snapshotCount, catchUpEntries uint64
	// gcPercent is GOGC: how far the heap may grow, in percent of the live heap, before the next collection.
	gcPercent int
}

// sizingFor returns the sizing for a board with that many bytes of memory. 0 means unknown and gets the middle sizing.
func sizingFor(memory int64) sizing {
	switch {
	case memory > 0 && memory <= 768<<20:
		// Boards of 512 MB. The log dominates: 1000 entries of 64 kB are 64 MB. GOGC=50 saves another tenth (50 instead
		// of 56 MB resident after 12 000 puts of 1 kB) at the cost of processor time, which is less scarce.
		return sizing{snapshotCount: 1000, catchUpEntries: 500, gcPercent: 50}
	case memory <= 2<<30:
		// Boards of 1 and 2 GB. At ten puts a second, a member that restarts still catches up from the log.
		return sizing{snapshotCount: 2000, catchUpEntries: 1000, gcPercent: 50}
	}
	// Boards of 4 GB and more use etcd's default for catching up, so that a member may be away for minutes, and Go's
	// default GOGC. Snapshots are more frequent than etcd's 10 000 entries, because WAL files stay on the card until
	// the next one.
	return sizing{snapshotCount: 5000, catchUpEntries: 5000, gcPercent: 100}
}

// logBudget is how many bytes of applied entries the raft log may hold in memory.
type logBudget struct {
	usual int64
	// transfer holds while the database is sent to a member, which then needs all entries written meanwhile.
	transfer int64
}

// logBudgetFor returns the budget for a board with that many bytes of memory; 0 means unknown and counts as 1 GiB.
// The usual budget has a ceiling because a slow follower, whose board may be smaller, holds as much as its leader.
func logBudgetFor(memory int64) logBudget {
	memory = cmp.Or(memory, 1<<30)
	return logBudget{usual: min(memory/16, 128<<20), transfer: memory / 6}
}
