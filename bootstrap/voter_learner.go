package bootstrap

import (
	"fmt"
	"time"
)

// Timeouts of a learner.
const (
	// A learner is removed after this long without progress, if: the board it was added for is unknown; its board is
	// gone; its etcd does not start; its log does not grow; it is receiving or opening a snapshot. Syncing one to a
	// slow card shows no progress.
	stallUnclaimed = 5 * time.Second
	stallGone      = 10 * time.Second
	stallStart     = 30 * time.Second
	stallLog       = time.Minute
	stallSnapshot  = 10 * time.Minute
)

// reconcileLearner completes the membership change in progress: it promotes or removes the learner.
func reconcileLearner(s State, l *Member) Action {
	p, voters := progress(s, l.ID), s.Cluster.voters()
	low, high := voterBounds(s)
	wait := Action{Do: Wait, Row: SeatPromote, WaitsFor: []string{nameOf(s, l)}, Again: recheckInterval,
		Why: fmt.Sprintf("learner %s %s", nameOf(s, l), s.CatchingUp[l.ID].CatchUp)}
	if why := stalled(s, l); why != "" {
		if a, ok := removeMember(s, SeatStalled, l,
			fmt.Sprintf("removing learner %s, because %s", nameOf(s, l), why)); ok {
			a.Board = boardOf(s, l.ID)
			return a
		}
	}
	if !p.InSync || !p.Active || s.copies(l.ID) {
		return wait
	}
	moves := takesOver(s, l)
	if memberPeer(s, l.ID) == nil && s.outdoneLong() && atTargetSize(s) && len(unheardVoters(s, "")) == 0 {
		// Raft can be faster than gossip, and only the gossip metadata shows whether this learner takes over a seat.
		wait.Why = fmt.Sprintf("learner %s is in sync. Waiting for its agent to confirm that it has joined", nameOf(s, l))
		return wait
	}
	if voters >= high && targetStable(s) && !moves {
		if a, ok := removeMember(s, SeatSurplus, l, fmt.Sprintf("removing learner %s, because the cluster already has "+
			"enough voters",
			nameOf(s, l))); ok {
			return a
		}
	}
	switch {
	case causesRefusals(s, s.possibleNeed(), memberMemory(s, l.ID)):
		wait.Why = fmt.Sprintf("learner %s is in sync. Checking that it has enough memory for the data before promoting it",
			nameOf(s, l))
		return wait
	case voters >= low && !moves && len(unheardVoters(s, "")) == 0:
		wait.Why = fmt.Sprintf("learner %s is in sync. If it is still needed, it will be promoted once `voters` is "+
			"the same in all profiles", nameOf(s, l))
		return wait
	case restarts(s, l.ID):
		wait.Why = fmt.Sprintf("learner %s is in sync, but its etcd needs to restart before it becomes a voter. The "+
			"restart is automatic", nameOf(s, l))
		return wait
	case len(unheardVoters(s, "")) == 0:
		return Action{Do: Promote, Row: SeatPromote, Why: fmt.Sprintf("learner %s is in sync. Promoting it to voter",
			nameOf(s, l)),
			Target: l.ID, Members: s.Cluster.Members, Again: recheckInterval}
	default:
		if m := overdueVoter(s); m != nil && lowChurn(s, boardOf(s, m.ID)) {
			if a, ok := replaceVoter(s, m); ok {
				return a
			}
		}
	}
	wait.Why = fmt.Sprintf("learner %s is in sync, but will not be promoted until all voters respond. The promotion "+
		"is then automatic", nameOf(s, l))
	wait.WaitsFor = unheardVoters(s, "")
	return wait
}

// restarts reports whether a member's board has a restart pending.
func restarts(s State, member string) bool {
	p := memberPeer(s, member)
	return p != nil && p.Alive && p.Restarts
}

// stalled returns why a learner must be removed, or "".
func stalled(s State, l *Member) string {
	if s.Learning.Member != l.ID {
		return ""
	}
	p := progress(s, l.ID)
	idle := s.Now.Sub(s.Learning.Since)
	// A busy link or card makes a learner miss heartbeats now and then.
	unheard := s.Now.Sub(later(s.Learning.Since, s.Learning.Heard))
	host, known := hostOf(s, l.ID)
	board := peerByID(s.Peers, host.Board)
	if known && board != nil {
		if why := boardChanged(s, l, host, board); why != "" {
			return why
		}
	}
	switch {
	case causesRefusals(s, s.seatNeed(), memberMemory(s, l.ID)):
		return "its board has too little memory for the data"
	case s.catchesUp(l.ID) && s.Learning.Copies < maxCopies:
		return ""
	case !known && !l.Started && !p.Active && idle >= stallUnclaimed:
		return "it does not belong to any known board"
	case !p.Active && (board == nil || !board.Alive) && unheard >= stallGone:
		return "its board is offline"
	case !p.Active && unheard >= stallStart:
		return "its etcd did not start"
	case p.Active && !p.InSync && !p.Snapshot && idle >= stallLog:
		return "it is not catching up"
	case p.Active && !p.InSync && idle >= stallSnapshot:
		return "it did not receive the leader's snapshot in time"
	}
	return ""
}

// boardChanged returns why a learner's board can no longer start it, or "". host is the incarnation that the learner
// was added for, and board is what gossip shows under that ID now.
func boardChanged(s State, l *Member, host MemberHost, board *Peer) string {
	if !board.Alive {
		// The metadata of an offline board may be outdated.
		return ""
	}
	if board.Member == l.ID {
		// The board has already started the learner.
		return ""
	}
	if s.duplicated(host.Board) {
		// The metadata may come from the other board with this ID.
		return ""
	}
	if board.Life != host.Life {
		// Only the incarnation that the offer names may start the learner.
		return "its board's disk was replaced or erased"
	}
	if !progress(s, l.ID).Active && board.PeerURL != l.PeerURL {
		// A board accepts an offer only for its present address.
		return "its board's address has changed"
	}
	return ""
}
