package bootstrap

import (
	"cmp"
	"slices"
)

// Ledger is every board's record of the fleet's past: where a cluster's history branched, which archive entries hold
// writes that the running cluster lacks, and which snapshots a recovery could use. Boards exchange ledgers, and any
// order of merges gives the same result.
type Ledger struct {
	Branches   []Branch     `json:"branches,omitempty"`
	Lost       []LostWrites `json:"lost_writes,omitempty"`
	Rewinds    []Rewind     `json:"rewinds,omitempty"`
	Operations []Operation  `json:"orders,omitempty"`
	// Rescues has the rescued databases, and Snapshots each board's newest verified snapshot.
	Rescues   []StoredSnapshot `json:"rescues,omitempty"`
	Snapshots []StoredSnapshot `json:"snapshots,omitempty"`
}

// Merge returns the union of two ledgers.
func (l Ledger) Merge(o Ledger) Ledger {
	lost := slices.Concat(l.Lost, o.Lost)
	rank := func(w LostWrites) int {
		if w.Settled {
			return 1
		}
		return 0
	}
	slices.SortFunc(lost, func(a, b LostWrites) int {
		return cmp.Or(cmp.Compare(a.Board, b.Board), cmp.Compare(a.Archive, b.Archive), rank(b)-rank(a), b.Seq-a.Seq,
			b.Keys-a.Keys, b.Sound-a.Sound) // a board's stored ledger may lack Sound
	})
	lost = slices.CompactFunc(lost, func(a, b LostWrites) bool { return a.Board == b.Board && a.Archive == b.Archive })
	return Ledger{mergeBranches(l.Branches, o.Branches), lost, mergeRewinds(l.Rewinds, o.Rewinds),
		mergeOperations(l.Operations, o.Operations), mergeStored(l.Rescues, o.Rescues), mergeStored(l.Snapshots, o.Snapshots)}
}

// Equal reports whether two merged ledgers have the same contents.
func (l Ledger) Equal(o Ledger) bool {
	return slices.Equal(l.Branches, o.Branches) && slices.Equal(l.Lost, o.Lost) && slices.Equal(l.Rewinds, o.Rewinds) &&
		slices.Equal(l.Operations, o.Operations) && slices.Equal(l.Rescues, o.Rescues) && slices.Equal(l.Snapshots, o.Snapshots)
}

// Open lists the reports that the owner has yet to deal with.
func (l Ledger) Open() []LostWrites {
	return slices.DeleteFunc(slices.Clone(l.Lost), func(w LostWrites) bool { return w.Settled })
}

// Report finds the report on an archive entry of a board.
func (l Ledger) Report(board, archive string) (LostWrites, bool) {
	i := slices.IndexFunc(l.Lost, func(w LostWrites) bool { return w.Board == board && w.Archive == archive })
	if i < 0 {
		return LostWrites{}, false
	}
	return l.Lost[i], true
}
