package bootstrap

import "slices"

// OtherMember is what a board knows of another member, from gossip or by asking it. Unknown counts as not healthy.
type OtherMember struct {
	Name                          string
	Learner, Healthy, Defragments bool
}

// SpareRefusal returns why this member keeps the cluster from sparing a board, or "". It is the rule for a restart, a
// reboot and a departure. They differ in their evidence, and in the members that they excuse.
func (m OtherMember) SpareRefusal() string {
	switch {
	case m.Learner:
		return m.Name + " is still a learner"
	case !m.Healthy:
		return m.Name + " is not healthy"
	case m.Defragments:
		return m.Name + " is defragmenting"
	}
	return ""
}

// blockers returns the refusals of the other members by gossip. excused gets a member's board, or nil.
func blockers(s State, excused func(OtherMember, *Peer) bool) (reasons []string) {
	for _, m := range s.Cluster.Members {
		p := memberPeer(s, m.ID)
		other := OtherMember{Name: nameOf(s, &m), Learner: m.Learner, Healthy: p != nil && p.Alive && p.Healthy,
			Defragments: p != nil && p.Space&SignDefragmenting != 0}
		if m.ID != s.Disk.Member && other.SpareRefusal() != "" && !excused(other, p) {
			reasons = append(reasons, other.SpareRefusal())
		}
	}
	return reasons
}

// restartBlockers says why the cluster cannot spare this board for a restart.
func restartBlockers(s State) []string {
	return blockers(s, func(m OtherMember, p *Peer) bool {
		if s.Restart.Down && (m.Learner || p != nil && !p.Alive && s.Now.Sub(p.Since) > backSoon) {
			return true
		}
		return !m.Learner && (p == nil || !p.Alive) && restartsDespiteAbsence(s)
	})
}

// unhealthyVoters names the other voters that are not known to be healthy, if the healthy ones are no quorum without
// this board.
func unhealthyVoters(s State) []string {
	reasons := blockers(s, func(m OtherMember, _ *Peer) bool { return m.Learner || m.Healthy })
	others := s.Cluster.voters()
	if own := findMember(s.Cluster.Members, s.Disk.Member); own != nil && !own.Learner {
		others--
	}
	if others-len(reasons) > others/2 {
		return nil
	}
	return reasons
}

// PathRefusal returns why the paths between the other voters keep a voter from restarting, or "".
func PathRefusal(s State, member string) string {
	return disconnectedWithout(s, member, s.Cluster.voters())
}

// disconnectedWithout returns why the other voters that run, though enough, are no quorum of so many seats; or "".
// Unlike the margin it believes a report that may be stale, which costs a wait of one probe.
func disconnectedWithout(s State, goes string, seats int) string {
	if own := findMember(s.Cluster.Members, goes); own == nil || own.Learner {
		return ""
	}
	others := slices.DeleteFunc(runningVoters(s), func(member string) bool {
		return member == goes || findMember(s.Cluster.Members, member) == nil
	})
	pairs := unprovenPairs(s, others, nil)
	if len(others) <= seats/2 || len(others)-fewestToOmit(pairs) > seats/2 {
		return ""
	}
	return "etcd peer connections have failed " + betweenPairs(s, pairs)
}
