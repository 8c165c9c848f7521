package bootstrap

import (
	"cmp"
	"slices"
	"time"
)

// A board that gave up its seat rests for restFirst, then twice as long each
// time, at most restMost.
const (
	restFirst = time.Minute
	restMost  = 30 * time.Minute
)

// standbys are the boards that could take a seat, best candidate first.
func standbys(s State) []Peer {
	var able []Peer
	goes, epochs := due(s), s.memberEpochs()
	cluster := clusterEtcd(s, goes)
	for _, p := range s.Peers {
		// A member that is about to lose its seat may be listed where the standby is by now.
		taken := slices.ContainsFunc(s.Cluster.Members,
			func(m Member) bool { return m.PeerURL == p.PeerURL && (goes == nil || m.ID != goes.ID) })
		ours := p.Plan == "" || s.Plan == nil || ownPlan(s, p.Plan)
		// Members with and without TLS do not reach each other.
		ours = ours && (s.Self.PeerURL == "" || tlsOf(p.PeerURL) == tlsOf(s.Self.PeerURL))
		if p.Alive && p.Role == "standby" && !p.Data && p.Life != "" && p.PeerURL != "" && !taken && ours &&
			p.Vote != VoteNever && !resting(s, p.ID) && s.Secret.follows(p.ID) && understood(p.Epoch, epochs) &&
			cluster.admits(p.Etcd) {
			able = append(able, p)
		}
	}
	slices.SortStableFunc(able, func(a, b Peer) int {
		return cmp.Or(s.Tried[a.ID].At.Compare(s.Tried[b.ID].At), suited(a, b), cmp.Compare(a.ID, b.ID))
	})
	return able
}

// ownPlan reports whether a digest is that of this board's plan. The first release drops the plan's ballot, and a board
// that has its plan from there knows the whole plan's digest only from the members of its cluster.
func ownPlan(s State, digest string) bool {
	if digest == s.Plan.Digest() || digest == s.Plan.WithoutBallot().Digest() {
		return true
	}
	return s.Plan.Ballot.IsZero() && slices.ContainsFunc(s.Peers, func(p Peer) bool {
		return p.Plan == digest && p.runs() && p.Cluster == ownCluster(s)
	})
}

// resting reports whether a board gave up a seat too short a time ago to be given one
// again: a card that is too small, or a port that is taken, would go in circles.
func resting(s State, board string) bool {
	t := s.Tried[board]
	return t.Times > 0 && s.Now.Sub(t.At) < min(restFirst<<min(t.Times-1, 10), restMost)
}
