package api

import (
	"fmt"
	"strings"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/plain"
)

// maxStrangers limits how many boards of other fleets are listed.
const maxStrangers = 3

// explain lists the facts behind the current decision.
func (v *View) explain() control.Explanation {
	s, a := v.State, v.Action
	health := bootstrap.Assess(s, bootstrap.RollCall{})
	e := control.Explanation{Board: bootstrap.BoardNames(s)[s.Self.ID], State: string(a.Row), Why: a.Why,
		WaitsFor: orEmpty(a.WaitsFor), Since: v.wallClock(s.Since), Outage: v.outageOf(health.Outage),
		Margin: marginOf(health.Margin, health.Outage.Cause != bootstrap.CauseUnanswered), Next: v.next(),
		Role: bootstrap.Role(s), Advice: a.Hint.From(s.Self.ID).Advice(), Warnings: s.Warnings}
	e.Saw = append(e.Saw, describeProfile(s), describeAddress(s), describeBoards(s), describeDisk(s),
		describePlan(s), describeEtcd(s), describeQuorum(s))
	for i, stranger := range s.Strangers {
		if i == maxStrangers {
			// Beacons are unauthenticated, so anyone can make this list long.
			e.Saw = append(e.Saw, "This board has discovered "+plain.Count(len(s.Strangers)-i, "more board")+" from other fleets.")
			break
		}
		e.Saw = append(e.Saw, describeStranger(stranger, s.Want.Cluster)+".")
	}
	for _, text := range WarningTexts(s.Warnings) {
		e.Saw = append(e.Saw, "Warning: "+text)
	}
	return e
}

func describeStranger(stranger bootstrap.Stranger, cluster string) string {
	switch {
	case stranger.Cluster != cluster:
		return fmt.Sprintf("%s at %s belongs to another cluster, %q", stranger.Name, stranger.Address,
			stranger.Cluster)
	case stranger.Name == "":
		return fmt.Sprintf("A board at %s has the same cluster name but a different secret", stranger.Address)
	}
	return fmt.Sprintf("%s at %s has the same cluster name but a different secret", stranger.Name, stranger.Address)
}

func describeProfile(s bootstrap.State) string {
	switch {
	case s.Want.Problem != "":
		return "The profile cannot be used."
	case s.Want.Cluster == "":
		return "There is no profile."
	}
	return fmt.Sprintf("The profile of cluster %q asks for %s and %s.", s.Want.Cluster,
		plain.Count(s.Want.Boards, "board"), plain.Count(s.Want.Voters, "voter"))
}

func describeAddress(s bootstrap.State) string {
	switch {
	case s.Self.Address == "" && s.Self.Lacks != "":
		return fmt.Sprintf("This board has no usable IP address: %s.", s.Self.Lacks)
	case s.Self.Address == "":
		return "This board has no usable IP address."
	}
	return fmt.Sprintf("This board's address is %s.", s.Self.Address)
}

func describeBoards(s bootstrap.State) string {
	var alive, gone []string
	names := bootstrap.BoardNames(s)
	for _, p := range s.Peers {
		if p.Alive {
			alive = append(alive, names[p.ID])
		} else if !p.Left {
			gone = append(gone, fmt.Sprintf("%s (for %s)", names[p.ID], control.Span(s.Now.Sub(p.Since))))
		}
	}
	text := "No other board of the fleet is reachable."
	if s.Want.Boards == 1 && len(gone) == 0 {
		text = "This is the only known board of the fleet."
	}
	if len(alive) > 0 {
		text = fmt.Sprintf("Other boards online: %s.", strings.Join(alive, ", "))
	}
	if len(gone) > 0 {
		text += fmt.Sprintf(" Offline: %s.", strings.Join(gone, ", "))
	}
	return text
}

func describeDisk(s bootstrap.State) string {
	switch s.Disk.State {
	case bootstrap.DiskEmpty:
		return "The data directory is empty."
	case bootstrap.DiskUnborn:
		return "The data directory is incomplete, because etcd's first start did not finish."
	case bootstrap.DiskMember:
		return fmt.Sprintf("The data directory belongs to member %s of cluster %s.", s.Disk.Member, s.Disk.Cluster) +
			describeLog(s)
	case bootstrap.DiskDamaged:
		return fmt.Sprintf("The data directory is damaged: %s.", s.Disk.Why)
	}
	return fmt.Sprintf("The data directory could not be read: %s.", s.Disk.Why)
}

// describeLog gives the member's log position on disk, and the positions that other boards remember.
func describeLog(s bootstrap.State) string {
	text := ""
	if at := s.Disk.Log; at != (bootstrap.LogPosition{}) {
		text = fmt.Sprintf(" Its raft log is at entry %d of term %d.", at.Index, at.Term)
	}
	if s.Disk.Watched {
		return text
	}
	names := bootstrap.BoardNames(s)
	for _, r := range s.WitnessAnswers {
		for _, o := range r.MemberHosts {
			if o.Member == s.Disk.Member {
				text += fmt.Sprintf(" %s last saw this member at entry %d of term %d.", names[r.Board], o.Log.Index,
					o.Log.Term)
			}
		}
	}
	return text
}

func describePlan(s bootstrap.State) string {
	if s.Plan == nil {
		return "This board has no bootstrap plan (the agreed list of the cluster's initial members)."
	}
	var founders []string
	for _, f := range s.Plan.Founders {
		founders = append(founders, f.Name)
	}
	if s.Plan.Generation > 1 {
		return fmt.Sprintf("A recovery on %s created cluster %s, which started with that one member.",
			strings.Join(founders, ", "), bootstrap.FormatID(s.Plan.ClusterID()))
	}
	return fmt.Sprintf("The initial members of cluster %[2]s: %[1]s.", strings.Join(founders, ", "),
		bootstrap.FormatID(s.Plan.ClusterID()))
}

func describeEtcd(s bootstrap.State) string {
	switch s.Etcd.Proc {
	case bootstrap.ProcStarting:
		return "etcd is starting on this board."
	case bootstrap.ProcRunning:
		switch {
		case s.Etcd.Quorum == bootstrap.QuorumHeld && s.Etcd.Leader:
			return "etcd is running on this board as the leader."
		case s.Etcd.Quorum == bootstrap.QuorumHeld:
			return "etcd is running on this board as a follower."
		case s.Etcd.Quorum == bootstrap.QuorumLost:
			return "etcd is running on this board, but has no leader."
		}
		return "etcd is running on this board."
	case bootstrap.ProcBackoff:
		return fmt.Sprintf("etcd exited unexpectedly on this board: %s.", s.Etcd.LastWords)
	}
	return "etcd is not running on this board."
}

func describeQuorum(s bootstrap.State) string {
	if s.Cluster.AsOf.IsZero() {
		return "This board has not received the member list from a quorum yet."
	}
	return fmt.Sprintf("The cluster had %s when the member list was last read, %s ago.",
		plain.Count(len(s.Cluster.Members), "member"),
		control.Span(s.Now.Sub(s.Cluster.AsOf)))
}
