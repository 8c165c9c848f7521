package bootstrap

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// A cluster works while its leader reaches a quorum, so a blocked path between two followers does no harm until the
// leader fails. Only those two can see it. Each therefore shows in its gossip metadata which voters it does not reach.

// memberTail is how many digits of a member ID name it in gossip metadata. A clash can only lower a margin.
const memberTail = 4

func tailOfMember(member string) string { return member[max(len(member)-memberTail, 0):] }

// otherVoters returns the voters that a member of this board has to reach; none if no member runs here.
func otherVoters(s State) []Reply {
	if s.Etcd.Proc != ProcRunning {
		return nil
	}
	members, _ := membersToAssess(s, RollCall{})
	return slices.DeleteFunc(members, func(r Reply) bool { return r.Learner || r.ID == s.Disk.Member })
}

// unseenPort returns the peer port of a voter whose board gossip does not show, which may be off or only out of this
// board's reach. The member's ID stands in for the ID of a board that was never met.
func unseenPort(s State, r Reply) (port Port, unseen bool) {
	p := peerByID(s.Peers, r.Board)
	return Port{Board: cmp.Or(r.Board, r.ID), Number: portNumber(r.PeerURL)}, p == nil || !p.Alive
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

// reportedPairs returns the pairs of these members of which one says that it does not reach the other. A report may
// date from the absence of either board; one is left out if stale holds for its board's return.
func reportedPairs(s State, members []string, stale func(returned time.Time) bool) (pairs [][2]string) {
	says := map[string][]string{s.Disk.Member: strings.Fields(unreachedVoters(s))}
	ignored := map[string]bool{s.Disk.Member: stale != nil && s.Now.Sub(s.Here) < blockedFor}
	for _, p := range s.Peers {
		if s.runsInCluster(p) {
			says[p.Member] = strings.Fields(p.Unreached)
			ignored[p.Member] = stale != nil && s.Now.Sub(p.Since) < blockedFor && stale(p.Since)
		}
	}
	return pairsOf(members, func(a, b string) bool {
		return !ignored[a] && !ignored[b] && slices.Contains(says[a], tailOfMember(b))
	})
}

// pairsOf returns the pairs of members for which holds is true in either order.
func pairsOf(members []string, holds func(a, b string) bool) (pairs [][2]string) {
	for i, a := range members {
		for _, b := range members[i+1:] {
			if holds(a, b) || holds(b, a) {
				pairs = append(pairs, [2]string{a, b})
			}
		}
	}
	return pairs
}

// blockedPairs returns the pairs of these members whose path is known to be blocked.
func blockedPairs(s State, members []string) [][2]string {
	return reportedPairs(s, members, func(time.Time) bool { return true })
}

// unprovenPairs adds the pairs whose path was blocked, and is not known to be open again.
func unprovenPairs(s State, members []string, stale func(returned time.Time) bool) [][2]string {
	reported := reportedPairs(s, members, stale)
	return pairsOf(members, func(a, b string) bool {
		return slices.Contains(reported, [2]string{a, b}) || !s.Severed[a+" "+b].IsZero()
	})
}

const (
	// reportedAgainWithin is how long a member that has started may take to report a blocked path: a probe, blockedFor,
	// and gossip.
	reportedAgainWithin = 2 * blockedFor
	// stopShownWithin is how much later a member's stop may be seen than the end of the reports about it.
	stopShownWithin = 2 * time.Second
)

// watchSevered remembers blocked pairs while their ends restart, because an end that restarts forgets its probes.
func (s State) watchSevered(prev State) State {
	if s.Severed = nil; len(prev.Severed) == 0 && !anyUnreached(s) {
		return s
	}
	running, severed := runningVoters(s), map[string]time.Time{}
	for pair, until := range prev.Severed {
		a, b, _ := strings.Cut(pair, " ")
		switch {
		case findMember(s.Cluster.Members, a) == nil || findMember(s.Cluster.Members, b) == nil:
		case !slices.Contains(running, a) || !slices.Contains(running, b):
			severed[pair] = s.Now.Add(reportedAgainWithin)
		case s.Now.Before(until):
			severed[pair] = until
		}
	}
	for _, pair := range blockedPairs(s, running) {
		severed[min(pair[0], pair[1])+" "+max(pair[0], pair[1])] = s.Now.Add(stopShownWithin)
	}
	if len(severed) > 0 {
		s.Severed = severed
	}
	return s
}

func anyUnreached(s State) bool {
	return len(s.Unreaching) > 0 || slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Unreached != "" })
}

// runningVoters returns the member IDs of the voters that run on this board or on a living one.
func runningVoters(s State) (running []string) {
	if Role(s) == "voter" {
		running = append(running, s.Disk.Member)
	}
	for _, p := range s.Peers {
		if s.runsInCluster(p) && p.Role == "voter" {
			running = append(running, p.Member)
		}
	}
	return running
}

// betweenPairs words pairs of running members.
func betweenPairs(s State, pairs [][2]string) string {
	names := map[string]string{s.Disk.Member: "this board"}
	for _, p := range s.Peers {
		if s.runsInCluster(p) {
			names[p.Member] = peerName(s, p)
		}
	}
	var between []string
	for _, pair := range pairs {
		a, b := names[pair[0]], names[pair[1]]
		between = append(between, "between "+min(a, b)+" and "+max(a, b))
	}
	slices.Sort(between)
	return someOf(between)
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
	// Of a board that this agent met at its own start, no absence is known that would explain a report.
	seenReturning := func(at time.Time) bool { return at.Sub(s.Here) >= blockedFor }
	return len(voters) - fewestToOmit(unprovenPairs(s, voters, seenReturning))
}

// spareOverPaths lowers a margin that counts the working voters as if all reached each other. It stays at 0 at least:
// whether there is a quorum now shows by the leader.
func spareOverPaths(s State, working []string, spare int) int {
	if spare <= 0 {
		return spare
	}
	return max(spare-len(working)+largestGroup(s, working), 0)
}

// votersDisconnected is the problem of running voters that do not reach each other, for a board whose own probes pass.
func votersDisconnected(s State) problem.Problem {
	if !anyUnreached(s) {
		return problem.Problem{}
	}
	pairs := blockedPairs(s, runningVoters(s))
	if len(pairs) == 0 {
		return problem.Problem{}
	}
	return problem.PortPeer.Found("etcd peer connections are failing " + betweenPairs(s, pairs) + ". " + noQuorumLater).
		Because(problem.BetweenOtherVoters.Remedy())
}
