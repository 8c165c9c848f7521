package bootstrap

import (
	"cmp"
	"time"
)

// yieldHint is how an owner decides for a board that holds for what is on its disk.
const yieldHint = "to give this data up (it is set aside, not deleted) and make this an empty board, run `agent " +
	"yield` here"

// archiveData gives up what is on disk: the child ends first.
func archiveData(s State, row Row, say string) Action {
	switch s.Etcd.Proc {
	case ProcUnknown:
		return Action{Do: Wait, Row: row, Why: say + "; whether etcd runs is not known yet"}
	case ProcStarting, ProcRunning:
		return Action{Do: Stop, Row: row, Why: say}
	}
	leaves := s.Disk.Intent.Do == IntentLeave || s.Disk.Intent.Do == IntentLeft
	if leaves && s.Disk.Hardware == MatchSame {
		return Action{Do: SetAside, Row: Leave, Why: say + "; its data is set aside, and it has left", Leaves: true,
			Cause: row}
	}
	return Action{Do: SetAside, Row: row, Why: say + "; its data is set aside, and it goes on as an empty board",
		Cause: row}
}

// archiveIf sets aside what a live quorum, or the owner, has confirmed to be of no
// use; else it holds, but not before there was time to ask.
func archiveIf(s State, row Row, confirmed bool, say, hint string) Action {
	if confirmed {
		return archiveData(s, row, say)
	}
	if s.Order != OrderYield && !s.Here.IsZero() && s.Now.Sub(s.Here) < quorumReadWait {
		return Action{Do: Wait, Row: row, Why: say + "; the quorum is asked whether it is still needed",
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	return awaitYield(s, row, say, hint)
}

// awaitYield holds where nobody but the owner can say what is to become of what
// is on disk.
func awaitYield(s State, row Row, say, hint string) Action {
	if s.Order == OrderYield {
		return archiveData(s, row, say)
	}
	return hold(row, say, hint)
}

// Copy is a data directory in the archive, by what was known when it was set aside.
type Copy struct {
	Cause   Row    `json:"cause,omitempty"`   // the row that gave it up; "": not known
	Cluster string `json:"cluster,omitempty"` // as the data itself says; "": not known
	Log     Mark   `json:"log,omitzero"`      // its end, as read then; zero: not known
	Commit  Mark   `json:"commit,omitzero"`   // its last committed entry; zero: not known
	Order   bool   `json:"order,omitempty"`   // an owner had ordered the board to yield
	Doubted bool   `json:"doubted,omitempty"` // members were said to hold different data while this was in use
	Size    int64  `json:"-"`                 // what it takes on the disk
}

// Holding is how far the quorum of a cluster is known to be. The zero value is not
// known.
type Holding struct {
	Cluster string
	Log     Mark
	Lineage *Lineage // of that cluster; nil: no branch is known
}

// Known reports whether a quorum has answered, and that it is known what it has.
func (h Holding) Known() bool { return h.Cluster != "" && h.Log.known() }

// CopyOf is what is known of the data that an action sets aside.
func CopyOf(s State, a Action) Copy {
	c := Copy{Cause: cmp.Or(a.Cause, a.Row), Cluster: s.Disk.Cluster,
		Order: s.Order == OrderYield, Doubted: s.Disk.Doubted || Differs(s)}
	ended := s.Etcd.Proc == ProcStopped || s.Etcd.Proc == ProcBackoff
	if ended && s.Disk.State == DiskMember && s.Disk.Signature == MatchSame && s.Disk.Hardware == MatchSame {
		// Of one that runs it would only be what it had told.
		c.Log, c.Commit = s.Disk.Log, s.Disk.History.Commit
	}
	return c
}

// Differs reports whether members of this board's cluster do not agree on what they hold, or
// that its own etcd cannot use what it has: whose data is right nobody knows.
func Differs(s State) bool {
	switch s.Etcd.Fault {
	case FaultDamaged, FaultDiverged, FaultConflict:
		return true
	}
	return s.Disk.Cluster != "" && corrupt(s, s.Disk.Cluster)
}

// corrupt reports whether a member of a cluster tells of different data: by etcd's alarm, or because its own etcd ended
// for it. Of two members that differ the good one may be the first to end.
func corrupt(s State, cluster string) bool {
	if s.Disk.Cluster == cluster && s.Etcd.Alarms&AlarmCorrupt != 0 {
		return true
	}
	for _, p := range s.Peers {
		if p.Alive && p.Cluster == cluster && (p.Differs || p.Alarms&AlarmCorrupt != 0) {
			return true
		}
	}
	return false
}

// maxQuorumReadAge is how old the read from a quorum may be that vouches for its cluster while
// copies of its data are removed.
const maxQuorumReadAge = 5 * time.Second

// Held is how far the quorum is that has answered just now: what this board's own
// member has applied there, or beside none the furthest that the badge of a member at
// work shows. What was applied is committed, so the quorum has it and all before it.
func Held(s State) Holding {
	c := s.Cluster
	if !c.known(s.Now) || s.Now.Sub(c.AsOf) > maxQuorumReadAge || corrupt(s, c.ID) {
		return Holding{}
	}
	h := Holding{Cluster: c.ID}
	if l := lineageOf(c.ID, s.Ledger.Branches); len(l.Branches) > 0 {
		h.Lineage = &l
	}
	if s.Etcd.Proc == ProcRunning && s.Disk.Cluster == c.ID {
		if s.Etcd.Quorum == QuorumHeld {
			h.Log = s.Disk.Log
		}
		return h
	}
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && !p.Doubled && p.Cluster == c.ID && p.Log.Index > h.Log.Index {
			h.Log = p.Log
		}
	}
	return h
}

// provable reports whether a later word of a quorum can prove that it has all that is in a
// copy. The index alone proves it only where all members of the cluster share one log.
// So of all rows only removed counts: the member worked, and its quorum had no use for
// it any more. In every other row the data was damaged, older, another's or another
// cluster's, or somebody chose between two; then it may be the last copy of something.
func (c Copy) provable() bool {
	return c.Cause == Removed && c.Cluster != "" && c.Log.known() && !c.Order && !c.Doubted
}

// Redundant reports whether the quorum is proven to have all that is in a copy: its log
// goes on from where the copy's ends.
func (c Copy) Redundant(h Holding) bool {
	if !c.provable() || !h.Known() || h.Cluster != c.Cluster || c.Log.Beyond(h.Log) {
		return false
	}
	// Across a fork a longer log proves nothing.
	shared, _ := cmp.Or(h.Lineage, &Lineage{}).contains(h.Log, cmp.Or(c.Commit, c.Log))
	return shared
}

// Expendable says which copies go, newest first: of those that are proven to be redundant
// the ones behind the first keep of whatever kind, and behind the first share bytes.
// Share 0 is not known and no bound. The newest of them never goes by it, nor the newest
// of all: what was given up last is what an owner comes back for.
func Expendable(copies []Copy, keep int, share int64, h Holding) []int {
	var gone []int
	sum, newest := int64(0), true
	for i, c := range copies {
		if sum += c.Size; !c.Redundant(h) {
			continue
		}
		if i >= keep || share > 0 && !newest && sum > share {
			gone = append(gone, i)
		}
		newest = false
	}
	return gone
}

// Unproven are the copies that only an owner can remove, if they alone take more than
// the share; else none.
func Unproven(copies []Copy, share int64, h Holding) []int {
	var stay []int
	sum := int64(0)
	for i, c := range copies {
		if !c.provable() || h.Known() && !c.Redundant(h) {
			stay = append(stay, i)
			sum += c.Size
		}
	}
	if share <= 0 || sum <= share {
		return nil
	}
	return stay
}
