package bootstrap

import (
	"slices"
	"time"

	"muster/bootstrap/founding"
)

// answered reports whether the quorum has answered since this board got its address and since its etcd stopped, and so
// works without this board.
func answered(s State) bool {
	return answeredSince(s, s.Here) && answeredSince(s, s.Etcd.Ended)
}

// answeredSince reports whether the quorum has answered recently, and after then. A member that the quorum reaches may
// still be replaying log entries with the old addresses of others.
func answeredSince(s State, then time.Time) bool {
	return s.Cluster.known(s.Now) && s.Cluster.AsOf.After(then)
}

// storedMembers returns the member list in the database, else the plan's. After a first start the database may not have
// the list yet.
func storedMembers(s State) []Member {
	if len(s.Disk.Members) > 0 || s.Plan == nil || clusterID(s.Plan) != s.Disk.Cluster {
		return s.Disk.Members
	}
	return planMembers(s.Plan)
}

// planMembers returns the initial member list of a plan.
func planMembers(p *founding.Plan) []Member {
	var out []Member
	for _, f := range p.Founders {
		id, _ := p.MemberID(f.Board)
		out = append(out, Member{ID: FormatID(id), Name: f.Name, PeerURL: f.PeerURL})
	}
	return out
}

func findMember(members []Member, id string) *Member {
	for i := range members {
		if members[i].ID == id && id != "" {
			return &members[i]
		}
	}
	return nil
}

// healthySeen reports whether another member of this board's cluster reports itself healthy.
func healthySeen(s State) bool {
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster == s.Disk.Cluster {
			return true
		}
	}
	return false
}

// clusterSeen reports whether the fleet's cluster works: a quorum has answered this board, or a member reports itself
// healthy.
func clusterSeen(s State) bool {
	if s.Cluster.known(s.Now) {
		return true
	}
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && (s.Plan == nil || p.Cluster == ownCluster(s)) {
			return true
		}
	}
	return false
}

// ownCluster returns the ID of this board's cluster, or "" if it knows none.
func ownCluster(s State) string {
	switch s.Plan {
	case nil:
		return s.Disk.Cluster
	case s.hashed.plan:
		return s.hashed.cluster
	}
	return clusterID(s.Plan)
}

// hashedPlan caches a plan's cluster ID from one Fold to the next. It takes several hashes, and a pass asks for it for
// each pair of boards.
type hashedPlan struct {
	plan    *founding.Plan
	cluster string
}

// quorumWithoutMe reports whether a quorum has answered without this board's vote: the local etcd had stopped before
// the read, and is still stopped.
func quorumWithoutMe(s State) bool {
	running := s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning
	return s.Cluster.known(s.Now) && !running && s.Cluster.AsOf.After(s.Etcd.Ended)
}

func startedInList(s State, id string) bool {
	for _, m := range s.Cluster.Members {
		if m.ID == id && m.Started && s.Cluster.known(s.Now) {
			return true
		}
	}
	return false
}

func clusterID(p *founding.Plan) string { return FormatID(p.ClusterID()) }

// singleVoter reports whether no other board holds this board's data, so that delaying its start would help nobody. The
// stored list may date from a time with one voter, so the witnesses' answers count too.
func singleVoter(s State) bool {
	more := slices.ContainsFunc(s.WitnessAnswers, func(r WitnessAnswer) bool { return r.Others > 0 })
	return voterCount(storedMembers(s)) < 2 && !more
}

func voterCount(members []Member) int { return Cluster{Members: members}.voters() }

// isLeader reports whether this board's member leads the fleet's cluster.
func (s State) isLeader() bool {
	own := s.Plan == nil || s.Cluster.ID == ownCluster(s)
	return own && s.Etcd.Leader && s.Etcd.Quorum == QuorumHeld && s.Cluster.known(s.Now) &&
		s.Cluster.lists(s.Disk.Member)
}

// unheardVoters names the voters, except but, that raft has not heard for some seconds.
func unheardVoters(s State, but string) []string {
	var names []string
	for i, m := range s.Cluster.Members {
		if !m.Learner && m.ID != but && m.ID != s.Disk.Member && !progress(s, m.ID).Active {
			names = append(names, nameOf(s, &s.Cluster.Members[i]))
		}
	}
	return names
}

// memberSeen reports whether raft or a living board's gossip metadata shows the member. A member whose board ID is
// duplicated counts as seen, because the twin's metadata may hide it.
func memberSeen(s State, m Member) bool {
	if m.ID == s.Disk.Member || progress(s, m.ID).Active || s.duplicated(boardOf(s, m.ID)) {
		return true
	}
	return slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Member == m.ID })
}

// hasProgress reports whether raft has progress for a member. A member without any is unknown, not silent.
func hasProgress(s State, member string) bool {
	return slices.ContainsFunc(s.Etcd.Progress, func(p Progress) bool { return p.Member == member })
}

func progress(s State, member string) Progress {
	for _, p := range s.Etcd.Progress {
		if p.Member == member {
			return p
		}
	}
	return Progress{Member: member}
}

func learner(s State) *Member {
	for i, m := range s.Cluster.Members {
		if m.Learner {
			return &s.Cluster.Members[i]
		}
	}
	return nil
}

// SameSeats reports whether two member lists are equal in all that a membership decision depends on. Name and Started
// may change at any time, and are ignored.
func SameSeats(a, b []Member) bool {
	return slices.EqualFunc(a, b, func(x, y Member) bool {
		return x.ID == y.ID && x.PeerURL == y.PeerURL && x.Learner == y.Learner
	})
}

// lacksData reports whether a member is a learner that has received nothing yet.
func lacksData(learner bool, log LogPosition) bool { return learner && !log.known() }
