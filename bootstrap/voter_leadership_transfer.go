package bootstrap

import (
	"cmp"
	"fmt"
)

// nextLeader returns a healthy voter to transfer leadership to, if possible one that has not lost packets lately.
func nextLeader(s State) (next Member, found bool) {
	for _, m := range s.Cluster.Members {
		switch {
		case !canLead(s, m):
		case s.Lossy[memberPeer(s, m.ID).ID].IsZero():
			return m, true
		case !found:
			next, found = m, true
		}
	}
	return next, found
}

// canLead reports whether a member is another board's healthy voter.
func canLead(s State, m Member) bool {
	p := memberPeer(s, m.ID)
	return !m.Learner && m.ID != s.Disk.Member && p != nil && p.Alive && p.Healthy &&
		(s.Etcd.Progress == nil || progress(s, m.ID).Active)
}

// transferIfIsolated transfers leadership when a voter is overdue, no standby is visible, and this board may be cut off
// from gossip: at least half of the responsive voters' boards are not seen. The target is one of those voters.
func transferIfIsolated(s State, m *Member) (Action, bool) {
	there, hidden := 0, (*Member)(nil)
	missed := 0
	for i, o := range s.Cluster.Members {
		p := memberPeer(s, o.ID)
		switch {
		case o.Learner || o.ID == s.Disk.Member || !progress(s, o.ID).Active:
		case p != nil && p.Alive:
			there++
		default:
			missed++
			hidden = cmp.Or(hidden, &s.Cluster.Members[i])
		}
	}
	if hidden == nil || missed < there ||
		!s.handingOver() && !s.Handed.IsZero() && s.Now.Sub(s.Handed) < handOverInterval {
		return Action{}, false
	}
	text, _ := missedVoter(s, m)
	return Action{Do: Transfer, Row: SeatReplace, Target: hidden.ID, Members: s.Cluster.Members, Again: recheckInterval,
		Why: fmt.Sprintf("%s, and this board cannot find a standby. Transferring leadership to %[2]s, which may be "+
			"able to reach more boards (%[2]s responds over raft, but is not visible in gossip)", text,
			nameOf(s, hidden))}, true
}

// handingOver reports whether this board has just begun to hand leadership over.
func (s State) handingOver() bool { return !s.Handed.IsZero() && s.Now.Sub(s.Handed) < handOverWindow }
