package judge

import (
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
)

// voter is a voter of the plan's cluster, with the board and life that ran it as far as they are known.
type voter struct{ member, name, board, life string }

// knownVoters lists the voters on this board's disk. A board without data knows the initial members and the members
// that it saw run.
func (j *Judge) knownVoters() (all []voter) {
	s := &j.s
	var founders, seen []voter
	for _, f := range s.Plan.Founders {
		id, _ := s.Plan.MemberID(f.Board)
		founders = append(founders, voter{bootstrap.FormatID(id), f.Name, f.Board, f.Life})
	}
	for _, o := range s.MemberHosts {
		founders = slices.DeleteFunc(founders, func(v voter) bool { return v.member == o.Member })
		if !o.Removed && !j.inOtherCluster(o.Member) {
			seen = append(seen, voter{member: o.Member, board: o.Board, life: o.Life})
		}
	}
	known := slices.Concat(seen, founders)
	switch {
	case s.Disk.State != bootstrap.DiskMember && len(seen) >= len(s.Plan.Founders):
		return seen
	case s.Disk.State != bootstrap.DiskMember, len(s.Disk.Members) == 0:
		return known
	}
	for _, m := range s.Disk.Members {
		var v voter
		if i := slices.IndexFunc(known, func(v voter) bool { return v.member == m.ID }); i >= 0 {
			v = known[i]
		}
		if v.member, v.name = m.ID, m.Name; !m.Learner {
			all = append(all, v)
		}
	}
	return all
}

func (j *Judge) inOtherCluster(member string) bool {
	otherPlan := j.s.Founding.Rival
	for _, f := range otherPlan.Founders {
		if id, _ := otherPlan.MemberID(f.Board); bootstrap.FormatID(id) == member {
			return true
		}
	}
	return slices.ContainsFunc(j.s.Peers,
		func(p bootstrap.Peer) bool { return p.Member == member && p.Cluster != j.cluster(j.s.Plan) })
}

// blank reports whether the voter's board is on with another disk.
func (j *Judge) blank(v voter) bool {
	s := &j.s
	return v.board != "" && (v.board == s.Self.ID && v.life != s.Self.Life || slices.Contains(s.Self.Was, v.board) ||
		slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
			return p.Alive && (p.Was == v.board || p.ID == v.board && p.Life != "" && p.Life != v.life)
		}))
}

// mostVoters reports whether so holds of more than half of the voters.
func (j *Judge) mostVoters(so func(voter) bool) bool {
	all := j.knownVoters()
	n := len(all)
	return len(slices.DeleteFunc(all, func(v voter) bool { return !so(v) })) > n/2
}

// lostForGood reports whether the voters that may still have their data are no quorum.
func (j *Judge) lostForGood() bool {
	return len(j.knownVoters()) > 0 && !j.mostVoters(func(v voter) bool { return !j.blank(v) })
}

// successorProven applies rule 8: a board joins a successor by itself only with evidence against its own cluster.
func (j *Judge) successorProven() bool {
	s, next := &j.s, j.s.Founding.Rival
	switch {
	case next == nil || !slices.Contains(next.Former, j.cluster(s.Plan)):
		return false
	case j.lostForGood():
		return true
	case slices.Contains(strings.Fields(s.Disk.Contested), j.cluster(next)):
		return false // the choice waits for the owner
	case len(next.WrittenOff) == 0 && !next.Abridged(), !j.mostVoters(j.overlooked):
		return true
	}
	followers := 0
	for _, p := range s.Peers {
		if p.Alive && p.Plan == next.Digest() && s.Now.Sub(p.Since) >= time.Minute {
			followers++
		}
	}
	// A leftover may join a whole fleet, if its cluster can have a quorum without it.
	return followers >= 2 && followers > len(j.knownVoters())/2 && s.Now.Sub(s.Here) >= time.Minute &&
		j.mostVoters(func(v voter) bool { return v.member != s.Disk.Member && !j.blank(v) && j.claimant(v.member) == nil })
}

// overlooked reports whether the successor's recovery neither knew the voter nor was told that it is gone.
func (j *Judge) overlooked(v voter) bool {
	names := []string{v.member, v.name, v.board}
	for _, p := range append([]bootstrap.Peer{{ID: j.s.Self.ID, Name: j.s.Self.Name}}, j.s.Peers...) {
		if p.ID == v.board {
			names = append(names, p.Name)
		}
	}
	return !slices.ContainsFunc(j.s.Founding.Rival.WrittenOff, func(n string) bool { return slices.Contains(names, n) })
}
