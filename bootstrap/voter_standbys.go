package bootstrap

import (
	"cmp"
	"slices"
	"time"
)

// Back-off for a board that failed to take a seat: joinBackoffFirst, doubling with each failure up to joinBackoffMax.
const (
	joinBackoffFirst = time.Minute
	joinBackoffMax   = 30 * time.Minute
)

// standbys returns the boards that could take a seat, the best candidate first.
func standbys(s State) []Peer { return largeEnough(s, standbysOfAnySize(s)) }

// largeEnough drops the boards whose seat would, or might, make the cluster refuse writes.
func largeEnough(s State, boards []Peer) []Peer {
	need := s.possibleNeed()
	return slices.DeleteFunc(boards, func(p Peer) bool { return tooSmall(s, p) || causesRefusals(s, need, p.MemoryMiB) })
}

func standbysOfAnySize(s State) []Peer {
	if s.Etcd.Downgrading {
		return nil
	}
	goes := overdueVoter(s)
	epochs := s.memberEpochs()
	cluster := clusterEtcd(s, goes)
	canJoin := func(p Peer) bool {
		if !p.Alive || p.Role != "standby" || p.TooOld() {
			return false
		}
		if p.Data {
			// A new member starts with an empty data directory, so the board has to archive its old data first.
			return false
		}
		if p.Life == "" || p.PeerURL == "" {
			// The leader adds a member at a peer URL, and offers it to one incarnation, so it must know both.
			return false
		}
		// A member that is about to be removed may still be listed at the standby's address.
		taken := slices.ContainsFunc(s.Cluster.Members,
			func(m Member) bool { return m.PeerURL == p.PeerURL && (goes == nil || m.ID != goes.ID) })
		if taken {
			// etcd refuses a second member with the same peer URL.
			return false
		}
		if p.Plan != "" && s.Plan != nil && !ownPlan(s, p.Plan) {
			// The board follows another plan, and reads only the member list of that plan's cluster.
			return false
		}
		if s.Self.PeerURL != "" && tlsOf(p.PeerURL) != tlsOf(s.Self.PeerURL) {
			// Members with and without TLS do not reach each other.
			return false
		}
		if p.Vote == VoteNever {
			// The profile lists the board under `never_vote`.
			return false
		}
		if inJoinBackoff(s, p.ID) {
			// The board has just failed to join, and would probably fail again.
			return false
		}
		if !s.Secret.getsNext(p.ID) {
			// The board is being expelled, so its member would be removed again.
			return false
		}
		if !epochCompatible(p.Epoch, epochs) {
			// The board is too far from some member in the rotation of the secret to communicate with it.
			return false
		}
		// The board's etcd must be neither too old nor too new for the running members.
		return cluster.admits(p.Etcd)
	}
	var able []Peer
	for _, p := range s.Peers {
		if canJoin(p) {
			able = append(able, p)
		}
	}
	sortStandbys(s, rankingOf(s).vacated(""), able)
	return able
}

// sortStandbys passes over a board with tight memory, because a seat would not move there either.
func sortStandbys(s State, r ranking, able []Peer) {
	slices.SortStableFunc(able, func(a, b Peer) int {
		return cmp.Or(trueLast(r.small(a), r.small(b)), trueLast(s.flaps(a.ID), s.flaps(b.ID)),
			s.Tried[a.ID].At.Compare(s.Tried[b.ID].At), cmp.Compare(r.fit(a), r.fit(b)), r.compareWithDisks(a, b))
	})
}

// ownPlan reports whether digest belongs to this board's plan. A stored founding.json may lack the plan's ballot. A
// board with such a plan can recognise the full plan's digest only in the gossip metadata of its cluster's members.
func ownPlan(s State, digest string) bool {
	if digest == s.Plan.Digest() || digest == s.Plan.WithoutBallot().Digest() {
		return true
	}
	return s.Plan.Ballot.IsZero() && slices.ContainsFunc(s.Peers, func(p Peer) bool {
		return p.Plan == digest && p.runs() && p.Cluster == ownCluster(s)
	})
}

// inJoinBackoff reports whether a board is in back-off after failing to join. Without it, a disk that is too small or a
// port that is taken would cause an endless loop.
func inJoinBackoff(s State, board string) bool {
	t := s.Tried[board]
	return t.Times > 0 && s.Now.Sub(t.At) < min(joinBackoffFirst<<min(t.Times-1, 10), joinBackoffMax)
}
