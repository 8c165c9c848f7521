package bootstrap

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// A cluster works while its leader reaches a quorum, so a blocked path between two followers does no harm until the
// leader fails. Only those two can see it. Each therefore shows on its badge which voters it does not reach.

// memberTail is how many digits of a member ID name it on a badge. A clash can only lower a margin.
const memberTail = 4

func tailOfMember(member string) string { return member[max(len(member)-memberTail, 0):] }

// otherVoters returns the voters that a member of this board has to reach; none if no member runs here.
func otherVoters(s State) []Reply {
	if s.Etcd.Proc != ProcRunning {
		return nil
	}
	members, _ := rollOf(s, RollCall{})
	return slices.DeleteFunc(members, func(r Reply) bool { return r.Learner || r.ID == s.Disk.Member })
}

// unseenPort returns the peer port of a voter whose board gossip does not show, which may be off or only out of this
// board's reach. The member's ID stands in for the ID of a board that was never met.
func unseenPort(s State, r Reply) (port Port, unseen bool) {
	p := peerByID(s.Peers, r.Board)
	return Port{Board: cmp.Or(r.Board, r.ID), Number: numberOf(r.PeerURL)}, p == nil || !p.Alive
}

// watchVoterPaths tracks since when this board's member has not reached each voter.
func (s State) watchVoterPaths(prev State) State {
	if s.Unreaching = nil; len(s.Blocked) == 0 || s.Self.Lacks != "" {
		return s
	}
	for _, r := range otherVoters(s) {
		port, unseen := unseenPort(s, r)
		if !unseen {
			port.Number = peerPort(*peerByID(s.Peers, r.Board))
		}
		if slices.ContainsFunc(s.Blocked, func(b Port) bool {
			return b.Board == port.Board && b.Number == port.Number && (unseen || !s.Shut[b].IsZero())
		}) {
			if s.Unreaching == nil {
				s.Unreaching = map[string]time.Time{}
			}
			s.Unreaching[r.ID] = since(prev.Unreaching[r.ID], s.Now, true)
		}
	}
	return s
}

// unreachedVoters returns the value of Peer.Unreached.
func unreachedVoters(s State) string {
	var tails []string
	for member, at := range s.Unreaching {
		if lasts(at, s.Now, blockedFor) {
			tails = append(tails, tailOfMember(member))
		}
	}
	slices.Sort(tails)
	return strings.Join(tails, " ")
}

// blockedPairs returns the pairs of these members of which one says that it does not reach the other. A path of which
// neither says so is open or unknown. A board that has just returned is in no pair, because its probes, and those of
// its port, may date from its absence.
func blockedPairs(s State, members []string) (pairs [][2]string) {
	says := map[string][]string{s.Disk.Member: strings.Fields(unreachedVoters(s))}
	returned := map[string]bool{}
	for _, p := range s.Peers {
		if s.fellow(p) {
			says[p.Member], returned[p.Member] = strings.Fields(p.Unreached), s.Now.Sub(p.Since) < blockedFor
		}
	}
	for i, a := range members {
		for _, b := range members[i+1:] {
			if !returned[a] && !returned[b] &&
				(slices.Contains(says[a], tailOfMember(b)) || slices.Contains(says[b], tailOfMember(a))) {
				pairs = append(pairs, [2]string{a, b})
			}
		}
	}
	return pairs
}

// fewestToOmit returns how many members must be left out, so that the rest all reach each other.
func fewestToOmit(pairs [][2]string) int {
	if len(pairs) == 0 {
		return 0
	}
	without := func(member string) int {
		return fewestToOmit(slices.DeleteFunc(slices.Clone(pairs), func(p [2]string) bool {
			return p[0] == member || p[1] == member
		}))
	}
	return 1 + min(without(pairs[0][0]), without(pairs[0][1]))
}

// largestGroup returns the size of the largest group of these voters that all reach each other. The margin is by how
// much that exceeds a quorum: less than a full group may never elect a leader, because a voter in the middle gets no
// vote from one with a longer log. A second group adds nothing, since all largest groups share a voter while they are
// majorities.
func largestGroup(s State, voters []string) int {
	return len(voters) - fewestToOmit(blockedPairs(s, voters))
}

// spareOverPaths lowers a margin that counts the working voters as if all reached each other. It stays at 0 at least:
// whether there is a quorum now shows by the leader.
func spareOverPaths(s State, working []string, spare int) int {
	if spare <= 0 {
		return spare
	}
	return max(spare-len(working)+largestGroup(s, working), 0)
}

// votersApart is the problem of running voters that do not reach each other, for a board whose own probes pass.
func votersApart(s State) problem.Problem {
	if len(s.Unreaching) == 0 && !slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Unreached != "" }) {
		return problem.Problem{}
	}
	var running []string
	names := map[string]string{}
	if Role(s) == "voter" {
		running, names[s.Disk.Member] = append(running, s.Disk.Member), "this board"
	}
	for _, p := range s.Peers {
		if s.fellow(p) && p.Role == "voter" {
			running, names[p.Member] = append(running, p.Member), called(s, p)
		}
	}
	var between []string
	for _, pair := range blockedPairs(s, running) {
		a, b := names[pair[0]], names[pair[1]]
		between = append(between, "between "+min(a, b)+" and "+max(a, b))
	}
	if len(between) == 0 {
		return problem.Problem{}
	}
	slices.Sort(between)
	return problem.PortPeer.Found("etcd's connections fail " + someOf(between) + ": " + noQuorumLater).
		Because(problem.BetweenOtherVoters.Remedy())
}
