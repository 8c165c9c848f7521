package bootstrap

import (
	"fmt"
	"slices"
	"strings"

	"muster/internal/problem"
)

// etcd's own guide restores a snapshot into each member's data directory, which creates a cluster with a new ID. No plan
// names that cluster, and starting it could put a second cluster beside the fleet's (rule 1). So the boards block, and
// lead the owner to `agent recover --from`, which checks that and tells the other boards.

// ofAnotherCluster reports whether the data belongs to another cluster than the plan. During an operation such as a
// recovery, one of the two may merely be ahead of the other.
func ofAnotherCluster(s State) bool {
	d := s.Disk
	return d.State == DiskMember && d.Intent.Do == "" && d.Cluster != "" && d.Cluster != ownCluster(s)
}

// restoredByHand reports whether the data belongs to a cluster that no plan known to this board has created.
func restoredByHand(s State) bool { return ofAnotherCluster(s) && unplanned(s, s.Disk.Cluster) }

// unplanned reports whether no plan known to this board has created a cluster. Without a plan, that is not known.
func unplanned(s State, cluster string) bool {
	if s.Plan == nil || cluster == "" || cluster == ownCluster(s) || slices.Contains(s.Plan.Former, cluster) {
		return false
	}
	return s.Founding.Rival == nil || clusterID(s.Founding.Rival) != cluster
}

// restoredBoards returns the IDs of the online boards that are blocked by such data, including this one.
func restoredBoards(s State) (boards []string) {
	if restoredByHand(s) {
		boards = append(boards, s.Self.ID)
	}
	for _, p := range s.Peers {
		if p.Alive && (p.State == Clone || p.State == StaleData) && unplanned(s, p.Cluster) {
			boards = append(boards, p.ID)
		}
	}
	return boards
}

// restoredVoters returns the names of the voters among restoredBoards, and whether the voters that may still have
// the fleet's data are too few for a quorum.
func restoredVoters(s State) (names []string, tooFew bool) {
	restored := restoredBoards(s)
	if len(restored) == 0 {
		return nil, false
	}
	var voters, intact int
	for _, m := range ReportedMembers(s) {
		if m.Learner {
			continue
		}
		voters++
		if board := boardOf(s, m.ID); slices.Contains(restored, board) {
			names = append(names, BoardNames(s)[board])
		} else if !surelyLost(s, m.ID) {
			intact++
		}
	}
	slices.Sort(names)
	return names, intact <= voters/2
}

// restoredOutage explains a missing leader by voters with restored data. They are online, and no wait brings them back.
func restoredOutage(s State) (Outage, bool) {
	names, tooFew := restoredVoters(s)
	if len(names) == 0 {
		return Outage{}, false
	}
	if off := absentHosts(s); len(off) > 0 {
		return Outage{Cause: CauseUnanswered, Text: unanswered, Local: true}.missing(s, powerOnFirst(off)), true
	}
	if !tooFew {
		return Outage{}, false
	}
	text := writesStopped + ", because the data on " + someOf(names) + " belongs to another cluster"
	return Outage{Cause: CauseData, Text: text}.advise(votersRestoredRemedy(s, names)), true
}

func votersRestoredRemedy(s State, names []string) problem.Remedy {
	return problem.VotersRestored.Remedy(someOf(names), names[0]).At(s.idsOf(names[0])...)
}

func powerOnFirst(off []string) problem.Remedy {
	return problem.NewerDataOff.Remedy(someOf(slices.Sorted(slices.Values(off))))
}

func anotherClusterWhy(s State, fleets string) string {
	return fmt.Sprintf("the data directory belongs to cluster %s, but the fleet uses cluster %s", s.Disk.Cluster, fleets)
}

// restoredRemedy leads to a recovery from the snapshot, unless another board has newer data or may have it.
func restoredRemedy(s State) problem.Remedy {
	s.Gone = nil
	if off := mayHoldData(s); len(off) > 0 && !clusterSeen(s) {
		return orYield(problem.FleetsClusterSilent.Remedy().Then(powerOnFirst(off)))
	}
	boards := restoredBoards(s)
	var names []string
	for _, board := range boards {
		names = append(names, BoardNames(s)[board])
	}
	// Doctor merges the reports of boards that give the same hint, so the order must not depend on the board.
	slices.Sort(names)
	slices.Sort(boards)
	remedy := problem.RestoredByHand.Remedy(strings.Join(names, ", ")).At(boards...)
	if slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Data && p.Cluster == ownCluster(s) }) {
		return remedy
	}
	return remedy.Then(problem.RestoreAfterYield.Remedy())
}

// staleDataRemedy asks for the voters of the fleet's cluster, unless the data was restored by hand.
func staleDataRemedy(s State) problem.Remedy {
	if restoredByHand(s) && !clusterSeen(s) {
		return restoredRemedy(s)
	}
	return orYield(problem.FleetsClusterSilent.Remedy())
}
