package bootstrap

import (
	"slices"
	"time"

	"muster/bootstrap/founding"
)

// answered reports whether the quorum has answered since this board has its present
// address and since its etcd ended: it does so now, without this board.
func answered(s State) bool {
	return answeredSince(s, s.Here) && answeredSince(s, s.Etcd.Ended)
}

// answeredSince reports whether the quorum has answered a short time ago, and since then.
// A member that it reaches may be on its way through a log in which others are
// where they were.
func answeredSince(s State, then time.Time) bool {
	return s.Cluster.known(s.Now) && s.Cluster.AsOf.After(then)
}

// storedMembers is the member list by the database, which may not have taken it
// in yet after a first start, else by the plan.
func storedMembers(s State) []Member {
	if len(s.Disk.Members) > 0 || s.Plan == nil || clusterID(s.Plan) != s.Disk.Cluster {
		return s.Disk.Members
	}
	return planMembers(s.Plan)
}

// planMembers is the member list that a plan makes.
func planMembers(p *founding.Plan) []Member {
	var out []Member
	for _, f := range p.Founders {
		id, _ := p.MemberID(f.Board)
		out = append(out, Member{ID: FormatID(id), Name: f.Name, PeerURL: f.PeerURL})
	}
	return out
}

func listed(members []Member, id string) *Member {
	for i := range members {
		if members[i].ID == id && id != "" {
			return &members[i]
		}
	}
	return nil
}

// healthySeen reports whether a member of this board's cluster says that it works.
func healthySeen(s State) bool {
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster == s.Disk.Cluster {
			return true
		}
	}
	return false
}

// clusterSeen reports whether the fleet's cluster answers now: to this board, or by
// the word of a member.
func clusterSeen(s State) bool {
	if s.Cluster.known(s.Now) {
		return true
	}
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && (s.Plan == nil || p.Cluster == clusterID(s.Plan)) {
			return true
		}
	}
	return false
}

// ownCluster is the ID of the cluster that this board is of, "" if it knows none.
func ownCluster(s State) string {
	if s.Plan != nil {
		return clusterID(s.Plan)
	}
	return s.Disk.Cluster
}

// withoutMe reports whether a live quorum has answered that did not need this board:
// its own etcd does not run, and had ended before.
func withoutMe(s State) bool {
	running := s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning
	return s.Cluster.known(s.Now) && !running && s.Cluster.AsOf.After(s.Etcd.Ended)
}

// clusterMembers are the members of the fleet's cluster as far as this board knows. A board without data of its own
// goes by the plan.
func clusterMembers(s State) []Member {
	if s.Disk.State != DiskMember && s.Plan != nil {
		return planMembers(s.Plan)
	}
	return storedMembers(s)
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

// unwell names the other voters that are not known to work, if those that do
// would not be a quorum without this board.
func unwell(s State) []string {
	var names []string
	voters, well := 0, 0
	for i, m := range s.Cluster.Members {
		if m.Learner || m.ID == s.Disk.Member {
			continue
		}
		voters++
		p := memberPeer(s, m.ID)
		if p != nil && p.Alive && p.Healthy {
			well++
		} else {
			names = append(names, nameOf(s, &s.Cluster.Members[i])+" is not healthy")
		}
	}
	if well > voters/2 {
		return nil
	}
	return names
}

// singleVoter reports whether nobody else holds the data of this board: then holding it
// back would help nobody. What the disk lists may be of a time when there was one voter,
// so the others are asked for that too.
func singleVoter(s State) bool {
	more := slices.ContainsFunc(s.Recalled, func(r Recall) bool { return r.Others > 0 })
	return voterCount(storedMembers(s)) < 2 && !more
}

func voterCount(members []Member) int { return Cluster{Members: members}.voters() }

// isLeader reports whether this board is the steward of the fleet's own cluster.
func (s State) isLeader() bool {
	own := s.Plan == nil || s.Cluster.ID == clusterID(s.Plan)
	return own && s.Etcd.Leader && s.Etcd.Quorum == QuorumHeld && s.Cluster.known(s.Now) &&
		s.Cluster.lists(s.Disk.Member)
}

// silent names the voters, but for one, of which raft has heard nothing for
// seconds.
func silent(s State, but string) []string {
	var names []string
	for i, m := range s.Cluster.Members {
		if !m.Learner && m.ID != but && m.ID != s.Disk.Member && !progress(s, m.ID).Active {
			names = append(names, nameOf(s, &s.Cluster.Members[i]))
		}
	}
	return names
}

// memberSeen reports whether a member is seen: by raft, or on a living board's badge. Where two
// boards show the ID of its own, the other one's badge may hide it.
func memberSeen(s State, m Member) bool {
	if m.ID == s.Disk.Member || progress(s, m.ID).Active || s.doubled(boardOf(s, m.ID)) {
		return true
	}
	return slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Member == m.ID })
}

// reported reports whether raft has told of a member at all: one of which it has not is
// unknown, not silent.
func reported(s State, member string) bool {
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

// SameSeats compares what a decision about seats rests on. Names, and whether a member has started, may change at any
// time.
func SameSeats(a, b []Member) bool {
	return slices.EqualFunc(a, b, func(x, y Member) bool {
		return x.ID == y.ID && x.PeerURL == y.PeerURL && x.Learner == y.Learner
	})
}

// lacksData reports whether a member is a learner that has received nothing yet.
func lacksData(learner bool, log Mark) bool { return learner && !log.known() }
