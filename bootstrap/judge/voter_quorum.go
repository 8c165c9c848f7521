package judge

import (
	"slices"

	"muster/bootstrap"
)

// throughTheQuorum holds what a quorum is asked for to rule 4.
func (j *Judge) throughTheQuorum() {
	s, a := &j.s, &j.a
	self := j.member(s.Disk.Member)
	leaves := s.Disk.Intent.Do == bootstrap.IntentLeave
	j.rule(j.fresh() && s.Cluster.ID == s.Disk.Cluster, "a quorum is asked for a change only after it answered")
	j.rule(slices.Equal(a.Members, s.Cluster.Members), "a change rests on the list that was read")
	j.rule(s.Disk.State == bootstrap.DiskMember && self != nil, "only a member of the cluster changes it")
	running := s.Etcd.Proc == bootstrap.ProcRunning && s.Etcd.Quorum == bootstrap.QuorumHeld
	j.rule(running || a.Do == bootstrap.Update && j.withoutThis() || leaves && a.Do == bootstrap.Remove &&
		(j.goesOnAlone() || self != nil && self.Learner),
		"a change is made only while etcd runs here and has a leader, or by a quorum that does without this board")
	j.rule(!j.givingUp() || a.Do == bootstrap.ReleaseRestartLock,
		"who is giving up its data changes nothing, and only lets the next board go")
	own := a.Do == bootstrap.Update || a.Do == bootstrap.TakeRestartLock || a.Do == bootstrap.ReleaseRestartLock ||
		a.Do == bootstrap.Remove && a.Target == s.Disk.Member
	deposes := a.Do == bootstrap.Transfer && a.Row == bootstrap.SeatSurplus
	j.rule(own || s.Etcd.Leader || deposes, "only beside the leader is more changed than this board's own member")
	switch a.Do {
	case bootstrap.Add:
		j.add()
	case bootstrap.Promote:
		j.promote()
	case bootstrap.Remove:
		if a.Target == s.Disk.Member {
			j.removeSelf()
		} else {
			j.removeOther()
		}
	case bootstrap.Update:
		j.update()
	case bootstrap.Transfer:
		m := j.member(a.Target)
		p := j.claimant(a.Target)
		if deposes {
			board := j.hostOf(a.From).Board
			j.rule(a.From == s.Etcd.LedBy && board != "" && s.Secret.Only != nil &&
				!slices.Contains(s.Secret.Only, board), "leadership is taken only from a board that is expelled")
			j.rule(a.Target == s.Disk.Member && m != nil && !m.Learner, "a voter takes leadership only for itself")
			return
		}
		if a.Row == bootstrap.LeaderLossy {
			j.leaveLossyLink()
			return
		}
		if a.Row == bootstrap.SeatReplace {
			j.handOver(m)
			return
		}
		if a.Row == bootstrap.SeatBetter {
			able := slices.ContainsFunc(j.standbys(""), func(p bootstrap.Peer) bool { return j.moves(p.ID) })
			_, most := j.voterBounds()
			surplus, own := len(j.voters()) > max(most, 3), s.Outdone.Member == s.Disk.Member
			goes := own && (able || surplus && j.outdoneLong()) || surplus && j.leastWanted()
			j.rule(goes && a.Target != s.Disk.Member && j.allVotersActive(""),
				"a leader gives leadership away for a better seat only where its own seat is to move")
			return
		}
		j.rule((leaves || j.restartLock() || j.defragmentsNext()) && s.Etcd.Leader && a.Target != s.Disk.Member,
			"only a leader that leaves, goes down with the restart lock or is defragmented next hands over")
		j.rule(m != nil && !m.Learner && p != nil && p.Healthy, "leadership goes to a voter that works")
	case bootstrap.TakeRestartLock:
		j.rule(j.restartPending() && !j.restartLock() && j.othersWork() && a.Target == s.Disk.Member,
			"the restart lock is taken for a restart that is due, once, and while the others work")
	case bootstrap.ReleaseRestartLock:
		mayHave := j.restartLock() || s.RestartLock.Unknown || !s.RestartLock.Until.IsZero()
		j.rule(mayHave && a.Target == s.Disk.Member && (j.goesLast() ||
			!(j.restartPending() && (!s.Restart.Since.IsZero() || len(j.voters()) > 1))),
			"a board that releases the restart lock may hold it, and no longer needs it or leads and goes last")
	case bootstrap.Fence:
		j.rule(!s.Cluster.Fenced, "a cluster is fenced once")
		j.yields()
	case bootstrap.Unfence:
		j.rule(s.Cluster.Fenced && s.Cluster.Keys == bootstrap.KeysSome,
			"a fence falls only where keys were found behind it: a board may have pledged itself on none")
	}
}

func (j *Judge) removeSelf() {
	m := j.member(j.a.Target)
	j.rule(j.s.Disk.Intent.Do == bootstrap.IntentLeave, "a board removes its own member only to leave")
	j.rule(j.s.Request == bootstrap.RequestLeave, "a board does not remove its member after the request is over")
	j.rule(m == nil || m.Learner || len(j.voters()) > 1, "the last voter stays")
	j.rule(m == nil || m.Learner || j.goesOnAlone(), "a board leaves only those who have a quorum without it")
}

// goesOnAlone reports whether the other voters are a quorum of themselves, by their
// own word.
func (j *Judge) goesOnAlone() bool {
	n, well := 0, 0
	for _, m := range j.voters() {
		if m.ID == j.s.Disk.Member {
			continue
		}
		n++
		if p := j.claimant(m.ID); p != nil && p.Healthy {
			well++
		}
	}
	return n > 0 && well >= n/2+1
}

// voters are the members that vote, by the list that was read.
func (j *Judge) voters() []bootstrap.Member {
	var out []bootstrap.Member
	for _, m := range j.s.Cluster.Members {
		if !m.Learner {
			out = append(out, m)
		}
	}
	return out
}

// allVotersActive reports whether raft hears from every voter except the given one.
func (j *Judge) allVotersActive(but string) bool {
	for _, m := range j.voters() {
		if m.ID != but && !j.active(m.ID) {
			return false
		}
	}
	return true
}

// quorumWithout reports whether the voters of which raft hears are a quorum of those
// that are left when a member goes.
func (j *Judge) quorumWithout(member string) bool {
	left, well := 0, 0
	for _, m := range j.voters() {
		if m.ID != member {
			left++
		}
		if m.ID != member && j.active(m.ID) {
			well++
		}
	}
	return well >= left/2+1
}

// seen reports whether a member is seen by raft or in a living board's gossip metadata.
func (j *Judge) seen(member string) bool {
	return j.active(member) || slices.ContainsFunc(j.s.Peers,
		func(p bootstrap.Peer) bool { return p.Alive && p.Member == member && member != "" })
}
