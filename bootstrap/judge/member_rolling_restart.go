package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// restartAsked holds the end of an agent to rule 4: never below quorum by our own hand.
func (j *Judge) restartAsked() {
	s := &j.s
	if j.a.Do == bootstrap.RestartEtcd {
		own := !s.OffTrust.IsZero() || !s.Upkeep.Due.IsZero()
		j.rule((!s.TimingDiffers.IsZero() || own) && s.Etcd.Proc == bootstrap.ProcRunning && !s.Etcd.Learner && j.fresh(),
			"etcd alone restarts only as a voter, for its raft timing, a secret or its file, and while a quorum answers")
		j.rule(len(j.voters()) > 1 || own, "a single voter has no other voter whose raft timing it must match")
	} else {
		j.rule(!s.Restart.Since.IsZero(), "an agent ends only where that was asked for")
	}
	odd := s.Want.Cluster == "" || s.Disk.State != bootstrap.DiskMember || s.Disk.Hardware != bootstrap.MatchSame ||
		s.Disk.Signature != bootstrap.MatchSame || s.Shadow != ""
	if s.Etcd.Proc != bootstrap.ProcRunning || s.Etcd.Learner || odd && s.Restart.Down {
		return
	}
	quorum := s.Etcd.Quorum == bootstrap.QuorumHeld && j.fresh()
	j.rule(quorum || s.Restart.Down, "a voter without a quorum stays, unless its board goes down")
	long := func(since time.Time) bool { return s.Now.Sub(since) >= 3*time.Second }
	silent := s.Etcd.Quorum != bootstrap.QuorumHeld && long(s.Leaderless) && long(s.Unanswered)
	j.rule(quorum || s.Self.PeerURL == "" || silent || !j.fresh() && long(s.Restart.Since),
		"a voter does not take a moment without an answer for a lost quorum")
	off := 0
	for _, m := range j.voters() {
		if p := j.claimant(m.ID); m.ID == s.Disk.Member && s.Restart.PowersOff || p != nil && p.PowersOff {
			off++
		}
	}
	if !quorum || s.Restart.Down && 2*off >= len(j.voters()) { // the owner ends the quorum
		return
	}
	j.rule(j.restartLock() || len(j.voters()) <= 1, "a voter goes down only with the restart lock")
	j.rule(j.othersWork(), "a voter goes down while the others work")
	canTransfer := false
	for _, m := range j.voters() {
		p := j.claimant(m.ID)
		canTransfer = canTransfer || m.ID != s.Disk.Member && p != nil && p.Alive && p.Healthy &&
			(s.Etcd.Progress == nil || j.active(m.ID))
	}
	j.rule(!s.Etcd.Leader || !canTransfer, "a leader hands over before it goes down")
}

// restartPending reports whether the agent was asked to restart, or etcd needs a restart for new raft timing, a new
// secret or a defragmentation. A learner does not request the latter kind.
func (j *Judge) restartPending() bool {
	s := &j.s
	etcd := !s.TimingDiffers.IsZero() || !s.OffTrust.IsZero() || !s.Upkeep.Due.IsZero()
	return !s.Restart.Since.IsZero() || etcd && !s.Etcd.Learner
}

func (j *Judge) restartLock() bool { return j.s.Now.Before(j.s.RestartLock.Until) || j.claimStands() }

// goesLast reports whether this board leads, and others go before it or have not had the
// time to say so.
func (j *Judge) goesLast() bool {
	requested := j.s.TimingDiffers
	if !j.s.Upkeep.Due.IsZero() {
		requested = j.s.Upkeep.Due
	}
	if !j.s.OffTrust.IsZero() {
		requested = j.s.OffTrust
	}
	if !j.s.Restart.Since.IsZero() {
		requested = j.s.Restart.Since
	}
	others := slices.ContainsFunc(j.s.Peers, func(p bootstrap.Peer) bool { return p.Restarts })
	return j.s.Etcd.Leader && !j.s.Restart.Down && (others || j.s.Now.Sub(requested) < 3*time.Second)
}

// othersWork reports whether every other voter is known to, but for one that a board
// which goes down anyway need not wait for, and those that a defragmentation can do without.
func (j *Judge) othersWork() bool {
	onlyDefragments := !j.s.Upkeep.Due.IsZero() && j.s.Restart.Since.IsZero() && j.s.OffTrust.IsZero()
	for _, m := range j.s.Cluster.Members {
		p := j.claimant(m.ID)
		switch {
		case m.ID == j.s.Disk.Member:
		case p != nil && p.Alive && p.Healthy && !m.Learner:
		case j.s.Restart.Down && (m.Learner || p != nil && !p.Alive && j.s.Now.Sub(p.Since) > 30*time.Second):
		case onlyDefragments && !m.Learner && (p == nil || !p.Alive) && j.othersAreMajority():
		default:
			return false
		}
	}
	return true
}

// othersAreMajority reports whether the other voters whose boards are alive make a quorum.
func (j *Judge) othersAreMajority() bool {
	alive := 0
	for _, m := range j.voters() {
		if p := j.claimant(m.ID); m.ID != j.s.Disk.Member && p != nil && p.Alive {
			alive++
		}
	}
	return alive*2 > len(j.voters())
}
