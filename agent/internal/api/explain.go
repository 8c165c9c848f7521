package api

import (
	"fmt"
	"strings"
	"time"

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
	e := control.Explanation{Board: bootstrap.BoardNames(s)[s.Self.ID], State: string(a.Row), Why: a.Why, Hint: a.Hint,
		WaitsFor: orEmpty(a.WaitsFor), Since: v.wallClock(s.Since), Outage: v.outageOf(health.Outage),
		Margin: marginOf(health.Margin, health.Outage.Cause != bootstrap.CauseUnanswered), Next: v.next(),
		Role: bootstrap.Role(s), Cause: a.Diagnosis, Steps: a.Steps.From(s.Self.ID)}
	e.Saw = append(e.Saw, describeProfile(s), describeAddress(s), describeBoards(s), describeDisk(s),
		describePlan(s), describeEtcd(s), describeQuorum(s))
	for i, stranger := range s.Strangers {
		if i == maxStrangers {
			// Beacons are unauthenticated, so anyone can make this list long.
			e.Saw = append(e.Saw, "This board sees "+plain.Count(len(s.Strangers)-i, "more board")+" of other fleets.")
			break
		}
		e.Saw = append(e.Saw, describeStranger(stranger, s.Want.Cluster)+".")
	}
	e.Saw = append(e.Saw, WarningTexts(s.Warnings)...)
	return e
}

func describeStranger(stranger bootstrap.Stranger, cluster string) string {
	switch {
	case stranger.Cluster != cluster:
		return fmt.Sprintf("%s at %s belongs to another cluster, %q", stranger.Name, stranger.Address,
			stranger.Cluster)
	case stranger.Name == "":
		return fmt.Sprintf("A board at %s uses the name of this cluster with another secret", stranger.Address)
	}
	return fmt.Sprintf("%s at %s uses the name of this cluster with another secret", stranger.Name, stranger.Address)
}

func describeProfile(s bootstrap.State) string {
	switch {
	case s.Want.Problem != "":
		return "The profile cannot be used."
	case s.Want.Cluster == "":
		return "There is no profile."
	}
	return fmt.Sprintf("The profile asks for cluster %q: up to %s at founding, %s.", s.Want.Cluster,
		plain.Count(s.Want.Boards, "board"), plain.Count(s.Want.Voters, "voter"))
}

func describeAddress(s bootstrap.State) string {
	switch {
	case s.Self.Address == "" && s.Self.Lacks != "":
		return fmt.Sprintf("This board has no address: %s.", s.Self.Lacks)
	case s.Self.Address == "":
		return "This board has no address."
	}
	return fmt.Sprintf("This board is at %s.", s.Self.Address)
}

func describeBoards(s bootstrap.State) string {
	var alive, gone []string
	names := bootstrap.BoardNames(s)
	for _, p := range s.Peers {
		if p.Alive {
			alive = append(alive, names[p.ID])
		} else if !p.Left {
			gone = append(gone, fmt.Sprintf("%s (for %s)", names[p.ID], s.Now.Sub(p.Since).Round(time.Second)))
		}
	}
	text := "No other board of the fleet is seen."
	if len(alive) > 0 {
		text = fmt.Sprintf("Other boards seen alive: %s.", strings.Join(alive, ", "))
	}
	if len(gone) > 0 {
		text += fmt.Sprintf(" Gone: %s.", strings.Join(gone, ", "))
	}
	return text
}

func describeDisk(s bootstrap.State) string {
	switch s.Disk.State {
	case bootstrap.DiskEmpty:
		return "The data directory is empty."
	case bootstrap.DiskUnborn:
		return "The data directory holds an unfinished start."
	case bootstrap.DiskMember:
		return fmt.Sprintf("The data directory holds member %s of cluster %s.", s.Disk.Member, s.Disk.Cluster) +
			describeLog(s)
	case bootstrap.DiskDamaged:
		return fmt.Sprintf("The data directory is damaged: %s.", s.Disk.Why)
	}
	return fmt.Sprintf("The data directory could not be read: %s.", s.Disk.Why)
}

// describeLog gives the member's log position on disk, and the positions that other boards remember.
func describeLog(s bootstrap.State) string {
	text := ""
	if at := s.Disk.Log; at != (bootstrap.Mark{}) {
		text = fmt.Sprintf(" Its log is at entry %d of term %d.", at.Index, at.Term)
	}
	if s.Disk.Watched {
		return text
	}
	names := bootstrap.BoardNames(s)
	for _, r := range s.Recalled {
		for _, o := range r.Bearers {
			if o.Member == s.Disk.Member {
				text += fmt.Sprintf(" %s remembers it at entry %d of term %d.", names[r.Board], o.Log.Index,
					o.Log.Term)
			}
		}
	}
	return text
}

func describePlan(s bootstrap.State) string {
	if s.Plan == nil {
		return "No founding plan is known here."
	}
	var founders []string
	for _, f := range s.Plan.Founders {
		founders = append(founders, f.Name)
	}
	return fmt.Sprintf("The founding plan names %s; its cluster is %s.", strings.Join(founders, ", "),
		bootstrap.FormatID(s.Plan.ClusterID()))
}

func describeEtcd(s bootstrap.State) string {
	switch s.Etcd.Proc {
	case bootstrap.ProcStarting:
		return "etcd is starting here."
	case bootstrap.ProcRunning:
		switch {
		case s.Etcd.Quorum == bootstrap.QuorumHeld && s.Etcd.Leader:
			return "etcd runs here and leads."
		case s.Etcd.Quorum == bootstrap.QuorumHeld:
			return "etcd runs here and follows a leader."
		case s.Etcd.Quorum == bootstrap.QuorumLost:
			return "etcd runs here and knows no leader."
		}
		return "etcd runs here."
	case bootstrap.ProcBackoff:
		return fmt.Sprintf("etcd ended here by itself: %s.", s.Etcd.LastWords)
	}
	return "etcd does not run here."
}

func describeQuorum(s bootstrap.State) string {
	if s.Cluster.AsOf.IsZero() {
		return "No member list was read from a quorum yet."
	}
	return fmt.Sprintf("The quorum listed %s %s ago.", plain.Count(len(s.Cluster.Members), "member"),
		s.Now.Sub(s.Cluster.AsOf).Round(time.Second))
}
