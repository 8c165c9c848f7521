package bootstrap

import "fmt"

// Mark is how far a member's log goes: the term and the index of an entry. The zero
// value is not known.
//
// Of a running member it is the last entry that it has applied, as of some seconds
// ago: by then the entry is on its disk. Of a stopped one it is the end of the log on
// its disk and the last term in it. What a member has applied is committed and never
// taken back, so neither number of a healthy disk is ever below one that was shown.
type Mark struct {
	Term  uint64 `json:"term,omitempty" badge:"t"`
	Index uint64 `json:"index,omitempty" badge:"i"`
}

// String is term/entry, such as "2/1012".
func (m Mark) String() string {
	if m == (Mark{}) {
		return "not known"
	}
	return fmt.Sprintf("%d/%d", m.Term, m.Index)
}

// known reports whether there is an entry of that term and index.
func (m Mark) known() bool { return m.Term > 0 && m.Index > 0 }

// Beyond reports whether a disk whose log ends at o lacks what m shows: a later entry,
// or a later term, in which its member may have voted.
func (m Mark) Beyond(o Mark) bool { return m.Term > o.Term || m.Index > o.Index }

// Newer reports whether a log whose last entry is m has what one that ends at o lacks. It is how raft compares logs
// before it gives a vote (Ongaro, Consensus, 3.6.1): by the last entry's term, then by its index.
func (m Mark) Newer(o Mark) bool {
	return m.Term > o.Term || m.Term == o.Term && m.Index > o.Index
}

// Max is the further of two marks, in each number.
func (m Mark) Max(o Mark) Mark {
	return Mark{max(m.Term, o.Term), max(m.Index, o.Index)}
}
