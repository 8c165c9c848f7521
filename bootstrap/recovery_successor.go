package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// A successor is a cluster whose plan names this board's cluster under Former. That shows where its data came from, and
// not that this board's cluster is lost: the owner may only have tried a snapshot on a spare board. This file weighs
// the evidence.

// hasSuccessor reports whether this board has heard of a cluster that was made from the data of its own.
func hasSuccessor(s State) bool {
	next := s.Founding.Rival
	return next != nil && s.Plan != nil && slices.Contains(next.Former, clusterID(s.Plan))
}

// successorWorks reports whether a member of the successor has a leader.
func successorWorks(s State) bool { return hasSuccessor(s) && otherClusterWorks(s) }

// otherClusterWorks reports whether a member of the other plan's cluster has a leader.
func otherClusterWorks(s State) bool {
	if s.Founding.Rival == nil {
		return false
	}
	theirs := clusterID(s.Founding.Rival)
	return slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Healthy && p.Cluster == theirs })
}

// superseded reports whether a recovery has written this board's cluster off, and this board has not seen the cluster
// work in spite of that.
func superseded(s State) bool { return hasSuccessor(s) && !contested(s) && writtenOff(s) }

// successorMayBeNewer reports whether no recovery may start from the local data, because a successor may have later
// writes.
func successorMayBeNewer(s State) bool {
	return superseded(s) || hasSuccessor(s) && peerWithOtherData(s, clusterID(s.Plan)) != nil
}

// mustJoinSuccessor reports whether this board must leave its cluster for a working successor. Leaving a working
// cluster takes a command. A cluster that was written off does not count as working if too few of its boards are
// online, or if none has started etcd. Without the second case, two boards that return together would wait for each
// other and revive it.
func mustJoinSuccessor(s State) bool {
	if !successorWorks(s) || clusterSeen(s) {
		return false
	}
	all := tallyKnownVoters(s)
	if !superseded(s) {
		return all.lostForGood() || !contested(s) && outnumbered(s, all)
	}
	e := tallyVoters(s)
	idle := s.Etcd.Proc == ProcStopped && len(e.idle) == e.on-1
	return all.on <= all.voters/2 || idle
}

// writtenOff reports whether the successor's recovery accounted for so many of the voters that the others are no
// quorum. A plan that was made and stored without that list does not say, and counts as if it did. A copy that has lost
// the list proves nothing; its author sends the whole plan.
func writtenOff(s State) bool {
	named := s.Founding.Rival.WrittenOff
	if len(named) == 0 {
		return !s.Founding.Rival.Abridged()
	}
	voters, others := knownVoters(s), 0
	for _, m := range voters {
		host, _ := hostOf(s, m.ID)
		names := []string{m.ID, m.Name, host.Board, hostName(s, host)}
		if !slices.ContainsFunc(named, func(name string) bool { return slices.Contains(names, name) }) {
			others++
		}
	}
	return len(voters) > 0 && others <= len(voters)/2
}

// writesOff returns Plan.WrittenOff for a recovery by this board: RecoverRefusal has accounted for each member that the
// board knows, and the owner for each board named with --gone.
func writesOff(s State) []string {
	named := append(strings.Fields(s.Disk.Intent.Gone), noCluster)
	members := storedMembers(s)
	if s.Plan != nil {
		named, members = append(named, s.Plan.WrittenOff...), slices.Concat(members, planMembers(s.Plan))
	}
	for _, m := range members {
		named = append(named, m.ID)
	}
	if s.Plan != nil && s.Disk.Intent.From != "" {
		for _, o := range s.MemberHosts {
			named = append(named, o.Member)
		}
	}
	slices.Sort(named)
	return slices.Compact(named)
}

// knownVoters returns the voters of this board's cluster as it last knew them. Decisions rest on it, so a board without
// data ignores its Roster. It goes by the members that it has seen run, and adds the other founders if those are too
// few.
func knownVoters(s State) []Member {
	if s.Disk.State == DiskMember {
		return slices.DeleteFunc(slices.Clone(storedMembers(s)), func(m Member) bool { return m.Learner })
	}
	voters := planMembers(s.Plan)
	mine, theirs := clusterID(s.Plan), planMembers(s.Founding.Rival)
	var seen []Member
	for _, o := range s.MemberHosts {
		voters = slices.DeleteFunc(voters, func(m Member) bool { return m.ID == o.Member })
		foreign := findMember(theirs, o.Member) != nil ||
			slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Member == o.Member && p.Cluster != mine })
		if !o.Removed && !foreign {
			seen = append(seen, Member{ID: o.Member})
		}
	}
	if len(seen) >= len(s.Plan.Founders) {
		return seen
	}
	return append(seen, voters...)
}

// tallyKnownVoters counts the voters of this board's cluster, those that are online, and those that have lost their
// disks. Unlike tallyVoters, it also works on a board without data, where it takes the voters from the bootstrap plan
// and from the members that the board has seen. It needs a rival plan, and leaves the tally's other fields empty.
func tallyKnownVoters(s State) (e voterTally) {
	for _, m := range knownVoters(s) {
		e.voters++
		host, _ := hostOf(s, m.ID)
		switch p := peerByID(s.Peers, host.Board); {
		case surelyLost(s, m.ID):
			e.blank = append(e.blank, hostName(s, host))
		case m.ID == s.Disk.Member, p != nil && p.Alive:
			e.on++
		}
	}
	return e
}

// outnumbered reports whether this board is a leftover beside a fleet that was restored on other boards. A quorum's
// worth of boards, and more than a spare one, has followed the successor for as long as boards take to return from a
// power cut, and no quorum of the voters here has come. The voters that are off must remain a quorum, so that boards
// which start slowly cannot give their cluster up one by one.
func outnumbered(s State, e voterTally) bool {
	followers, plan := 0, s.Founding.Rival.Digest()
	for _, p := range s.Peers {
		if p.Alive && p.Plan == plan && lasts(p.Since, s.Now, witnessWait) {
			followers++
		}
	}
	off := e.voters - e.on - len(e.blank)
	return lasts(s.Here, s.Now, witnessWait) && followers > max(e.voters/2, 1) && off > e.voters/2
}

// contested reports whether this board has seen its cluster work beside the successor. Only the owner chooses then.
func contested(s State) bool {
	return slices.Contains(strings.Fields(s.Disk.Contested), clusterID(s.Founding.Rival))
}

// contests returns known, a value of Past.Contested, with the clusters that work beside this board's now.
func contests(s State, known string) string {
	mine := ownCluster(s)
	c := s.Cluster
	held := s.Disk.Cluster == mine && s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumHeld
	read := c.ID == mine && c.known(s.Now) && s.Now.Sub(c.AsOf) <= maxQuorumReadAge
	if mine == "" || !held && !read {
		return known
	}
	for _, p := range s.Peers {
		if worksInOtherCluster(p, mine) && !slices.Contains(strings.Fields(known), p.Cluster) {
			known = strings.TrimSpace(known + " " + p.Cluster)
		}
	}
	return known
}

// checkSuccessor handles a board whose cluster has no quorum, while a successor works that may be only a trial.
func checkSuccessor(s State) (Action, bool) {
	if !successorWorks(s) || superseded(s) || Deserted(s) {
		return Action{}, false
	}
	e := tallyKnownVoters(s)
	if e.on > e.voters/2 && s.Request != RequestYield {
		return Action{}, false // the usual rows say why these voters do not reach each other
	}
	return awaitChoice(s, fmt.Sprintf("this board's cluster %s has no quorum. Cluster %s was restored from an "+
		"earlier state of it, but this board will not join it automatically, because it may be only a test of a backup",
		clusterID(s.Plan), clusterID(s.Founding.Rival))), true
}

// holdWhileFormerClusterWorks blocks a board without data that follows a restored cluster, if that cluster is offline
// and the one that it was restored from still works. Only the operator knows which of the two is the real one.
func holdWhileFormerClusterWorks(s State) (Action, bool) {
	if !otherClusterWorks(s) || !slices.Contains(s.Plan.Former, clusterID(s.Founding.Rival)) || Deserted(s) ||
		peerWithOtherData(s, clusterID(s.Founding.Rival)) != nil {
		return Action{}, false
	}
	return awaitChoice(s, fmt.Sprintf("this board's cluster %s is offline. It may have been only a test restore of "+
		"cluster %s, which is still working. This board will not switch automatically", clusterID(s.Plan), clusterID(s.Founding.Rival))), true
}

// awaitChoice holds until this board's cluster returns, or the owner sends the board to the other one.
func awaitChoice(s State, say string) Action {
	a := awaitYield(s, TwoClusters, say, problem.OwnClusterOff.Remedy(clusterID(s.Founding.Rival)))
	switch a.Do {
	case ArchiveData:
		a.Plan = s.Founding.Rival
	case Hold:
		a.Again = time.Second
	}
	return a
}
