package bootstrap

import (
	"fmt"
)

// LogPosition is a log position: the term and index of an entry. The zero value means unknown.
//
// For a running member it is the last entry applied some seconds ago, which is on disk by now. For a stopped member it
// is the last index and term on disk. Applied entries are committed and never truncated, so on a healthy disk neither
// number falls below a published one.
type LogPosition struct {
	Term  uint64 `json:"term,omitempty" gossip:"t"`
	Index uint64 `json:"index,omitempty" gossip:"i"`
}

// String returns term/entry, such as "2/1012".
func (m LogPosition) String() string {
	if m == (LogPosition{}) {
		return "unknown"
	}
	return fmt.Sprintf("%d/%d", m.Term, m.Index)
}

// known reports whether m names an entry.
func (m LogPosition) known() bool { return m.Term > 0 && m.Index > 0 }

// Beyond reports whether m has a later index or a later term than a log that ends at o. The member may have voted in
// that later term.
func (m LogPosition) Beyond(o LogPosition) bool { return m.Term > o.Term || m.Index > o.Index }

// Newer reports whether a log that ends at m is more up to date than one that ends at o. This is raft's rule for
// granting a vote (Ongaro, Consensus, 3.6.1): compare the last term, then the last index.
func (m LogPosition) Newer(o LogPosition) bool {
	return m.Term > o.Term || m.Term == o.Term && m.Index > o.Index
}

// Max returns the higher term and the higher index of two log positions.
func (m LogPosition) Max(o LogPosition) LogPosition {
	return LogPosition{max(m.Term, o.Term), max(m.Index, o.Index)}
}
