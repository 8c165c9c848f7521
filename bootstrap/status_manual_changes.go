package bootstrap

import (
	"slices"
	"time"

	"muster/internal/problem"
	"muster/internal/quote"
)

// This file names the states that etcdctl can leave behind and that the fleet does not undo at once, because the owner
// may be moving to a stock etcd.

// downgrading reports whether a member says that a downgrade is enabled. etcd then refuses a new member of this
// version.
func downgrading(s State) bool {
	return s.Etcd.Downgrading ||
		slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Downgrading && p.Healthy && s.runsInCluster(p) })
}

// addedByHand reports whether a voter has never started and belongs to no board. Muster adds only learners.
func addedByHand(s State, m Member) bool {
	return !m.Learner && !m.Started && m.Name == "" && boardOf(s, m.ID) == "" && offeredTo(s, m.ID) == ""
}

func neverStarted(m Member) string {
	return "voter " + m.ID + " at " + quote.Printable(m.PeerURL) + " was added manually and has never started"
}

// manualChangeWarnings warns of a downgrade and of voters that never started.
func manualChangeWarnings(s State) (all []problem.Problem) {
	if downgrading(s) {
		all = Warn(problem.Downgrade.Found("an etcd downgrade is enabled, so boards cannot join the cluster or " +
			"replace a voter"))
	}
	for _, m := range s.Cluster.Members {
		if s.Cluster.known(s.Now) && addedByHand(s, m) {
			all = append(all, Warn(problem.MemberUnstarted.Found(neverStarted(m)+", so it counts as a failed voter",
				m.ID))...)
		}
	}
	return all
}

// secondVoterByHand explains the lost quorum of a single voter that was given a second one. etcd refuses every other
// addition that would cost the quorum.
func secondVoterByHand(s State) (Action, bool) {
	for _, m := range s.Disk.Members {
		// The stored list does not follow a member's start, so the last list from a quorum has a say.
		read := findMember(s.Cluster.Members, m.ID)
		if voterCount(s.Disk.Members) == 2 && addedByHand(s, m) && (read == nil || !read.Started) {
			return Action{Do: Wait, Row: LostQuorum, WaitsFor: []string{"the owner"}, Again: time.Second,
				Why: neverStarted(m) + ", and there is no quorum without it",
			}.advise(problem.SecondVoterByHand.Remedy(m.ID)), true
		}
	}
	return Action{}, false
}
