package etcd

// scale is what depends on how much memory a board has. The members of a cluster
// may differ in all of it.
type sizing struct {
	// snapshotCount is how many entries lie between two snapshots; only then older
	// files of the log can be deleted. A start reads all entries since then into memory. A server that runs keeps
	// the last catchUpEntries there. A member that lags by more than these is sent the
	// whole database instead.
	snapshotCount, catchUpEntries uint64
	// gcPercent is Go's: how much the heap may grow, in percent of what is live,
	// before the next collection.
	gcPercent int
}

// sizingFor is the scale for a board with so many bytes of memory; 0 is not known,
// and gets what suits most boards.
func sizingFor(memory int64) sizing {
	switch {
	case memory > 0 && memory <= 768<<20:
		// Boards of 512 MB. The log is what grows: 1000 entries of 64 kB are 64 MB.
		// A collection at half as much growth saves another tenth (50 instead of 56
		// MB resident after 12 000 puts of 1 kB), and costs processor time that is
		// less scarce.
		return sizing{snapshotCount: 1000, catchUpEntries: 500, gcPercent: 50}
	case memory <= 2<<30:
		// Boards of 1 and 2 GB. A member that was away for a restart, at ten puts a
		// second, still gets the log instead of the database.
		return sizing{snapshotCount: 2000, catchUpEntries: 1000, gcPercent: 50}
	}
	// Boards of 4 GB and more: as many to catch up by as etcd keeps by itself, so
	// that a member may be away for minutes, and the collector as Go has it. Not
	// etcd's 10 000 between snapshots: the log files stay on the card until then.
	return sizing{snapshotCount: 5000, catchUpEntries: 5000, gcPercent: 100}
}
