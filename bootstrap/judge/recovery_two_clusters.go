package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// intents checks the intents that a board stores.
func (j *Judge) intents() {
	s, a := &j.s, &j.a
	if a.Do == bootstrap.TakePlan {
		j.takePlan()
		return
	}
	j.rule(s.Disk.Intent.Do != bootstrap.IntentArchive && s.Disk.Intent.Do != bootstrap.IntentLeft,
		"what was begun is not forgotten for a pledge")
	switch a.Intent.Do {
	case bootstrap.IntentLeave:
		j.rule(s.Request == bootstrap.RequestLeave, "a board leaves only on request")
	case bootstrap.IntentYield:
		j.rule(a.Intent.Cluster == s.Disk.Cluster && a.Intent.Cluster != "",
			"a board gives way only for its own cluster")
		j.rule(s.Cluster.Fenced, "a cluster gives way only behind a fence")
		j.yields()
	case bootstrap.IntentRecover:
		j.rule(s.Request == bootstrap.RequestRecover, "another cluster is made of a board's data only on request")
		here := a.Intent.Cluster == s.Disk.Cluster && s.Disk.State == bootstrap.DiskMember
		j.rule(a.Intent.Cluster != "" && (here || a.Intent.From != "" && s.Disk.State == bootstrap.DiskEmpty),
			"another cluster is made only of data that is here, or of a snapshot where there is none")
		j.rule(here || j.atWork() == nil && !slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
			return p.Alive && p.Data
		}),
			"no snapshot is taken while a living board has data")
		j.noQuorum()
		if a.Intent.From == "" && !s.Chosen {
			j.newestSource(s.Survivors[s.Self.ID], s.Revisions[s.Self.ID])
		}
	case "":
		if s.Disk.Intent.Do == bootstrap.IntentLeave {
			j.rule(j.fresh() && j.leaveFailed(), "a leave is withdrawn only once a quorum shows that it has failed")
			return
		}
		another := slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
			made := s.Founding.Rival != nil && p.Healthy && p.Cluster == j.cluster(s.Founding.Rival)
			return p.Alive && (made || p.State == bootstrap.Recover && p.ID < s.Self.ID)
		})
		j.rule(s.Disk.Intent.Do == bootstrap.IntentRecover && (j.fresh() || another),
			"a request to recover ends by itself only where the quorum answers again, or another board carries it out")
	default:
		j.rule(false, "only to leave, to give way and to recover is pledged")
	}
}

// tooFewVoters reports whether the voters that are on with their data are no majority, by the list on this board's
// disk.
func (j *Judge) tooFewVoters() bool {
	on, voters := 0, 0
	for _, m := range j.s.Disk.Members {
		if m.Learner {
			continue
		}
		voters++
		if m.ID == j.s.Disk.Member || j.claimant(m.ID) != nil {
			on++
		}
	}
	return voters < 2 || on <= voters/2
}

// idle: etcd runs on no board of this cluster's voters.
func (j *Judge) idle() bool {
	return j.s.Etcd.Proc == bootstrap.ProcStopped &&
		!slices.ContainsFunc(j.s.Disk.Members, func(m bootstrap.Member) bool {
			p := j.claimant(m.ID)
			return p != nil && p.Role == "voter"
		})
}

// noQuorum checks that a cluster is recovered only if it cannot work: no member reports a leader, and too few voters
// are on with their data.
func (j *Judge) noQuorum() {
	s := &j.s
	j.rule(!j.fresh() && s.Etcd.Quorum != bootstrap.QuorumHeld, "a cluster that works is not recovered")
	for _, m := range s.Disk.Members {
		p := j.claimant(m.ID)
		j.rule(p == nil || !p.Healthy, "a cluster in which a member finds a leader is not recovered")
	}
	j.rule(j.tooFewVoters(), "a cluster whose voters are on with their data is not recovered")
}

// yields checks the first step in leaving one of two clusters.
func (j *Judge) yields() {
	s, p := &j.s, j.atWork()
	j.rule(p != nil && s.Now.Sub(s.Rivaled) >= 5*time.Second && !s.Rivaled.IsZero(),
		"a cluster gives way only to another one at work, seen for a while")
	j.rule(j.fresh() && s.Cluster.ID == s.Disk.Cluster && s.Cluster.Keys == bootstrap.KeysNone,
		"a cluster gives way only if its quorum says that it has no keys")
	j.rule(p == nil || p.Keys == bootstrap.KeysSome || p.Keys == bootstrap.KeysNone && s.Disk.Cluster > p.Cluster,
		"of two clusters the one that has keys stays, of two without the lower ID")
	j.rule(s.Plan == nil || s.Founding.Rival != nil, "a cluster gives way only with a plan to go to")
}

// takePlan holds the change of a plan to the rules.
func (j *Judge) takePlan() {
	s, a := &j.s, &j.a
	if s.Plan == nil || a.Plan == nil || a.Plan != s.Founding.Rival {
		j.rule(false, "a plan is taken only for another")
		return
	}
	empty, joins := s.Disk.State == bootstrap.DiskEmpty, s.Disk.Intent.Do == bootstrap.IntentJoin
	j.rule(!s.Disk.Born && (empty && s.Disk.Intent.Do == "" || joins && (empty || j.leftover())),
		"only a board without data takes another plan")
	j.rule(!j.fresh(), "no plan is given up while its quorum answers")
	// An owner who recovers a cluster has decided which data counts: what is left of the old one is no reason to wait.
	recovered := j.successorProven()
	theirs, data := false, 0
	for _, p := range s.Peers {
		if p.Alive && p.Cluster != "" && p.Cluster == j.cluster(s.Plan) {
			data++
		}
		theirs = theirs || p.Alive && p.Healthy && p.Cluster == j.cluster(a.Plan)
	}
	j.rule(data == 0 || recovered && data <= len(s.Plan.Founders)/2, "no plan is given up while its data is seen")
	j.rule(recovered || j.lostForGood(), "no plan is given up while its voters may come back")
	j.rule(theirs && s.Now.Sub(s.Settled) >= 5*time.Second,
		"another plan is taken only if its cluster is at work, in a view that stands still")
}

// deserted reports whether the data here is of the plan's cluster, most of whose voters
// live on with other disks or which a successor has outdone, and that a quorum of the other plan's cluster, to which
// users have written, has just answered; this board's own has not.
func (j *Judge) deserted() bool {
	s := &j.s
	held := s.Etcd.Quorum == bootstrap.QuorumHeld && s.Etcd.Proc == bootstrap.ProcRunning
	if s.Plan == nil || s.Founding.Rival == nil || s.Disk.State != bootstrap.DiskMember ||
		s.Disk.Cluster != j.cluster(s.Plan) || held || j.fresh() {
		return false
	}
	theirs, keys := j.cluster(s.Founding.Rival), false
	succeeded := j.successorProven() && (j.tooFewVoters() || j.idle())
	for _, p := range s.Peers {
		if p.Alive && p.Cluster == s.Disk.Cluster && !succeeded {
			return false
		}
		keys = keys || p.Alive && p.Healthy && p.Cluster == theirs && p.Keys == bootstrap.KeysSome
	}
	said := !s.Other.AsOf.IsZero() && s.Now.Sub(s.Other.AsOf) <= 15*time.Second && s.Other.ID == theirs &&
		len(s.Other.Members) > 0
	return said && keys && (succeeded || j.lostForGood())
}

// atWork is a living board that works in another cluster than this board's data.
func (j *Judge) atWork() *bootstrap.Peer {
	for i, p := range j.s.Peers {
		if p.Alive && p.Healthy && p.Cluster != "" && p.Cluster != j.s.Disk.Cluster {
			return &j.s.Peers[i]
		}
	}
	return nil
}
