package bootstrap

import (
	"cmp"
	"time"
)

// Copy describes an archive entry as it was when it was archived.
type Copy struct {
	Cause   Row         `json:"cause,omitempty"`   // the row that archived it; "": unknown
	Cluster string      `json:"cluster,omitempty"` // the cluster ID in the data; "": unknown
	Log     LogPosition `json:"log,omitzero"`      // its last log entry; zero: unknown
	Commit  LogPosition `json:"commit,omitzero"`   // its last committed entry; zero: unknown
	Unsure  LogPosition `json:"unsure,omitzero"`   // its last write after Commit; zero: none
	Yielded bool        `json:"order,omitempty"`   // archived by `agent yield`
	Doubted bool        `json:"doubted,omitempty"` // members reported diverging data while it was in use
	Size    int64       `json:"-"`                 // bytes on disk
}

// Holding is the log position that a cluster's quorum is known to have reached. The zero value means unknown.
type Holding struct {
	Cluster string
	Log     LogPosition
	Lineage *Lineage // the cluster's eras; nil: no branch is known
}

// Known reports whether a quorum has answered and its log position is known.
func (h Holding) Known() bool { return h.Cluster != "" && h.Log.known() }

// CopyOf describes the data that the action archives.
func CopyOf(s State, a Action) Copy {
	c := Copy{Cause: cmp.Or(a.Cause, a.Row), Cluster: s.Disk.Cluster,
		Yielded: s.Request == RequestYield, Doubted: s.Disk.Doubted || Differs(s)}
	ended := s.Etcd.Proc == ProcStopped || s.Etcd.Proc == ProcBackoff
	if ended && s.Disk.State == DiskMember && s.Disk.Signature == MatchSame && s.Disk.Hardware == MatchSame {
		// While etcd runs, these hold only its last report, not the end of the log.
		c.Log, c.Commit, c.Unsure = s.Disk.Log, s.Disk.History.Commit, s.Disk.History.Unsure
	}
	return c
}

// Differs reports whether members of this board's cluster hold different data, or the local etcd cannot use its own.
// Nobody knows then whose data is right.
func Differs(s State) bool {
	switch s.Etcd.Fault {
	case FaultDamaged, FaultDiverged, FaultConflict:
		return true
	}
	return s.Disk.Cluster != "" && corrupt(s, s.Disk.Cluster)
}

// corrupt reports whether any member of a cluster reports diverging data, through etcd's alarm or because its etcd
// exited. Of two members that differ, the correct one may exit first.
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

// maxQuorumReadAge is the maximum age of the quorum read that permits pruning.
const maxQuorumReadAge = 5 * time.Second

// Held returns the log position of the quorum that has just answered. That is the entry which this board's member has
// applied or, without a local member, the furthest one in a healthy member's gossip metadata. An applied entry is
// committed, so the quorum has that entry and all earlier ones.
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
		if !p.Alive || !p.Healthy || p.Cluster != c.ID {
			// Only a working member of this cluster can vouch for what its quorum has.
			continue
		}
		if p.Doubled {
			// Two boards show this ID, and it is unclear which of them reported the position.
			continue
		}
		if p.Log.Index > h.Log.Index {
			h.Log = p.Log
		}
	}
	return h
}

// provable reports whether a quorum's log position can ever prove the entry redundant.
func (c Copy) provable() bool {
	if c.Cause != Removed {
		// An index is proof only if all members share one log, as when a quorum has dropped a healthy member. In every
		// other row the data was damaged, rolled back, foreign or one side of a choice, and may be the last copy of
		// some write.
		return false
	}
	if c.Cluster == "" || !c.Log.known() {
		// There is nothing to compare, as with an unreadable log or a reason.json without a log position.
		return false
	}
	if c.Yielded {
		// The data was archived because of `agent yield`, and not because a quorum had shown it to be obsolete.
		return false
	}
	// If members have reported diverging data, this may be the correct copy.
	return !c.Doubted
}

// Redundant reports whether the quorum's log provably continues the entry's log.
func (c Copy) Redundant(h Holding) bool {
	if !c.provable() || !h.Known() || h.Cluster != c.Cluster || c.Log.Beyond(h.Log) {
		return false
	}
	// Across a fork a longer log proves nothing.
	shared, _ := cmp.Or(h.Lineage, &Lineage{}).contains(h.Log, cmp.Or(c.Unsure, c.Commit, c.Log))
	return shared
}

// Expendable returns the indexes of the entries to prune; copies is sorted newest first. Only redundant entries are
// pruned: those beyond the first keep entries of any kind, and those beyond the first share bytes. A share of 0 means
// unknown and sets no limit. The size limit never prunes the newest redundant entry, and so never the newest of all,
// which an owner is most likely to need.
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

// Unproven returns the entries that only the owner may delete, if they alone exceed share bytes; else nil.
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
