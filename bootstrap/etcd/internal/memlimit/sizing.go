package memlimit

import "cmp"

// Sizing holds the settings that depend on a board's memory. They may differ between the members of a cluster.
type Sizing struct {
	// SnapshotCount is the number of entries between two raft snapshots. Older WAL files can be deleted only after a
	// snapshot, and a start reads all entries since the last one into memory. A running server holds the last
	// CatchUpEntries in memory; a member that lags further is sent the whole database.
	SnapshotCount, CatchUpEntries uint64
	// GCPercent is GOGC: how far the heap may grow, in percent of the live heap, before the next collection.
	GCPercent int
}

// SizingFor returns the sizing for a board with that many bytes of memory. 0 means unknown and gets the middle sizing.
func SizingFor(memory int64) Sizing {
	switch {
	case memory > 0 && memory <= 768<<20:
		// Boards of 512 MB. The log dominates: 1000 entries of 64 kB are 64 MB. GOGC=50 saves another tenth (50 instead
		// of 56 MB resident after 12 000 puts of 1 kB) at the cost of processor time, which is less scarce.
		return Sizing{SnapshotCount: 1000, CatchUpEntries: 500, GCPercent: 50}
	case memory <= 2<<30:
		// Boards of 1 and 2 GB. At ten puts a second, a member that restarts still catches up from the log.
		return Sizing{SnapshotCount: 2000, CatchUpEntries: 1000, GCPercent: 50}
	}
	// Boards of 4 GB and more use etcd's default for catching up, so that a member may be away for minutes, and Go's
	// default GOGC. Snapshots are more frequent than etcd's 10 000 entries, because WAL files stay on the card until
	// the next one.
	return Sizing{SnapshotCount: 5000, CatchUpEntries: 5000, GCPercent: 100}
}

// LogBudget is how many bytes of applied entries the raft log may hold in memory.
type LogBudget struct {
	usual int64
	// transfer holds while the database is sent to a member, which then needs all entries written meanwhile. Behind a
	// slow link it costs twice that, because the messages that wait for the member keep their entries in memory after
	// the log has dropped them.
	transfer int64
	// Replay is how much of the stored log a start may read.
	Replay int64
}

// LogBudgetFor returns the budget for a board with that many bytes of memory; 0 means unknown and counts as 1 GiB.
// The usual budget has a ceiling because a slow follower, whose board may be smaller, holds as much as its leader.
func LogBudgetFor(memory int64) LogBudget {
	memory = cmp.Or(memory, 1<<30)
	return LogBudget{usual: min(memory/16, 128<<20), transfer: memory / 8, Replay: memory / 6}
}
