package bootstrap

import (
	"cmp"
	"slices"

	"muster/internal/quote"
)

// StoredSnapshot is a board's entry in the ledger for its newest verified snapshot, or for the database that it has
// rescued (RescuedCluster). It is in the ledger rather than in the gossip metadata, because the other boards must still
// know of it when that board is offline and they have restarted.
type StoredSnapshot struct {
	Board string `json:"board"`
	Name  string `json:"name"` // of the board
	Seq   int    `json:"seq"`  // orders the entries of one board
	// Snapshot is the name in that board's store. It is "" once the board no longer has one.
	Snapshot string      `json:"snapshot"`
	Cluster  string      `json:"cluster"`
	Revision int64       `json:"revision"`
	Applied  LogPosition `json:"applied"` // the last log entry in the snapshot; zero: unknown
}

// mergeStored keeps the latest entry of each board.
func mergeStored(a, b []StoredSnapshot) []StoredSnapshot {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y StoredSnapshot) int {
		return cmp.Or(cmp.Compare(x.Board, y.Board), cmp.Compare(y.Seq, x.Seq), cmp.Compare(y.Revision, x.Revision),
			cmp.Compare(x.Snapshot, y.Snapshot), cmp.Compare(x.Cluster, y.Cluster), cmp.Compare(x.Name, y.Name),
			cmp.Compare(y.Applied.Term, x.Applied.Term), cmp.Compare(y.Applied.Index, x.Applied.Index))
	})
	return slices.CompactFunc(all, func(x, y StoredSnapshot) bool { return x.Board == y.Board })
}

// SnapshotNews returns what this board must add to the ledger, so that its entries match the snapshots that it has.
// That withdraws the entry of a snapshot that was deleted or found damaged.
func SnapshotNews(s State, known Ledger, kept []KeptSnapshot) Ledger {
	// Two boards with one ID would correct each other's entries for ever.
	if ownCluster(s) == "" || s.Shadow != "" {
		return Ledger{}
	}
	s.Kept = kept
	verified, rescued := ownSnapshots(s)
	return Ledger{Snapshots: correction(known.Snapshots, verified), Rescues: correction(known.Rescues, rescued)}
}

// correction returns own as the successor of its board's entry in known, or nil if that entry is right.
func correction(known []StoredSnapshot, own StoredSnapshot) []StoredSnapshot {
	announced := StoredSnapshot{Board: own.Board}
	if i := slices.IndexFunc(known, func(k StoredSnapshot) bool { return k.Board == own.Board }); i >= 0 {
		announced = known[i]
	}
	own.Seq = announced.Seq
	if own == announced {
		return nil
	}
	own.Seq++
	return []StoredSnapshot{own}
}

// ownSnapshots returns this board's entries, without Seq. A rescued database counts only while it is newer than the
// verified snapshot.
func ownSnapshots(s State) (verified, rescued StoredSnapshot) {
	none := StoredSnapshot{Board: s.Self.ID}
	verified, rescued = none, none
	for _, k := range s.Kept {
		if k.Cluster != ownCluster(s) || !k.Verified && !k.Stopped {
			continue
		}
		best := &rescued
		if k.Verified {
			best = &verified
		}
		entry := StoredSnapshot{Board: s.Self.ID, Name: s.Self.Name, Snapshot: k.Name, Cluster: k.Cluster,
			Revision: k.Revision, Applied: k.Applied}
		if *best == none || !best.source().covers(entry.source()) {
			*best = entry
		}
	}
	if rescued != none && verified != none && verified.source().covers(rescued.source()) {
		rescued = none
	}
	return verified, rescued
}

// source describes the snapshot as a source on an online board. The names are fit for display.
func (k StoredSnapshot) source() Source {
	return Source{Kind: SourceVerified, Board: k.Board, Name: quote.Printable(k.Name),
		Snapshot: quote.Printable(k.Snapshot), Revision: k.Revision, Last: k.Applied, Online: true}
}
