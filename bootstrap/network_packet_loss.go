package bootstrap

import (
	"slices"
	"time"

	"muster/internal/problem"
)

// Link is what a board has measured of its own network link.
type Link int

// The values are the wire format. Boards that had no reason to measure show LinkUnknown.
const (
	LinkUnknown Link = iota
	LinkSound        // shown only while WantsLink
	LinkLossy
)

const (
	// betterLinkFor outlasts the pause between two counts: when all links recover, the leader may be the last to know.
	betterLinkFor = 10 * time.Second
	// lossRemembered is how long a board is passed over as a successor. Its own agent forgets the loss at a restart.
	lossRemembered = 10 * time.Minute
)

// WantsLink reports whether this board should measure its link, because the leader looks for a better one.
func WantsLink(s State) bool {
	leader := memberPeer(s, s.Etcd.LedBy)
	return leader != nil && leader.lossy() && Role(s) == "voter"
}

func (p Peer) lossy() bool { return p.Alive && !p.Left && p.Link == LinkLossy }

// watchLinks tracks which boards have lost packets, and since when a better link could lead.
func (s State) watchLinks(prev State) State {
	s.Lossy = nil
	for _, p := range s.Peers {
		at := prev.Lossy[p.ID]
		if p.lossy() {
			at = s.Now
		}
		if !at.IsZero() && !lasts(at, s.Now, lossRemembered) {
			if s.Lossy == nil {
				s.Lossy = map[string]time.Time{}
			}
			s.Lossy[p.ID] = at
		}
	}
	// This uses only gossip metadata, because raft's view of a follower flickers over such a link.
	s.BetterLink = since(prev.BetterLink, s.Now, s.Etcd.Leader && s.Link == LinkLossy &&
		slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Link == LinkSound }))
	return s
}

// leaveLossyLink hands leadership to a voter whose link is known to be sound. Raft refuses writes during a transfer, so
// one that fails is not repeated before stepDownInterval.
func leaveLossyLink(s State) (Action, bool) {
	if s.Link != LinkLossy || !lasts(s.BetterLink, s.Now, betterLinkFor) ||
		lasts(s.SteppedDown, s.Now, handOverWindow) && !lasts(s.SteppedDown, s.Now, stepDownInterval) {
		return Action{}, false
	}
	for _, m := range s.Cluster.Members {
		if canLead(s, m) && memberPeer(s, m.ID).Link == LinkSound {
			return Action{Do: Transfer, Row: LeaderLossy, Target: m.ID, Members: s.Cluster.Members, Again: recheckInterval,
				Why: "this board's network link is losing packets. Transferring leadership to " + nameOf(s, &m)}, true
		}
	}
	return Action{}, false
}

// lossyLinks warns on every board, because the one that loses packets is the hardest to ask.
func lossyLinks(s State) []problem.Problem {
	var names []string
	if s.Link == LinkLossy {
		names = append(names, "this board")
	}
	for _, p := range s.Peers {
		if p.lossy() {
			names = append(names, peerName(s, p))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return Warn(problem.LinkLoss.Found("packets are being lost on the way to or from " + someOf(names)))
}
