package bootstrap

import (
	"cmp"
	"fmt"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// decideMember handles a board whose data directory holds a member of this board's current incarnation.
func decideMember(s State) Action {
	switch {
	case s.Disk.Member == "" || s.Disk.Cluster == "":
		return hold(Damaged, "cannot determine which etcd member the data directory belongs to",
			problem.DataNameless.Remedy())
	case s.Plan != nil && ownCluster(s) != s.Disk.Cluster:
		return decideStaleData(s, clusterID(s.Plan))
	case s.Cluster.known(s.Now) && s.Cluster.ID != s.Disk.Cluster:
		return decideStaleData(s, s.Cluster.ID)
	case Deserted(s):
		return leaveDeserted(s)
	case s.Plan == nil && peerWithOtherData(s, s.Disk.Cluster) != nil && s.Etcd.Proc != ProcRunning:
		p := peerWithOtherData(s, s.Disk.Cluster)
		return awaitYield(s, TwoClusters,
			fmt.Sprintf("this board has data of cluster %s, but %s has data of cluster %s. Muster cannot tell which "+
				"one the fleet should use", s.Disk.Cluster, p.Name, p.Cluster),
			orYield(problem.FleetsClusterUnknown.Remedy()))
	case s.Cluster.known(s.Now) && !s.Cluster.lists(s.Disk.Member):
		return archiveData(s, Removed,
			fmt.Sprintf("cluster %s has removed this board's member %s", s.Cluster.ID,
				s.Disk.Member))
	case s.Etcd.Fault == FaultDamaged && s.Etcd.Proc != ProcRunning && quorumWithoutMe(s):
		return decideDamaged(s, s.Etcd.LastWords)
	case s.Etcd.Fault == FaultDiverged && s.Etcd.Proc == ProcBackoff, inHashMinority(s):
		return decideCorrupt(s)
	case s.Etcd.Fault == FaultConflict && s.Etcd.Proc == ProcBackoff:
		return holdConflictingLog(s)
	case s.Request == RequestYield && (s.Etcd.Proc != ProcRunning || s.Etcd.Quorum != QuorumHeld) &&
		otherClusterPeer(s) != nil:
		return yield(s, "this board is leaving its cluster to join the other one, as requested")
	case s.Request == RequestYield && s.Etcd.Proc != ProcRunning:
		return archiveData(s, startedAs(s, Restart), "this board is discarding its data, as requested")
	case s.Self.PeerURL == "":
		return noAddress(s)
	}
	switch s.Etcd.Proc {
	case ProcStopped:
		return decideStopped(s)
	case ProcStarting, ProcRunning:
		if s.Etcd.PeerURL != "" && s.Etcd.PeerURL != s.Self.PeerURL {
			// rafthttp would take minutes to drop its streams from the old address.
			return Action{Do: Stop, Row: Moved, Abrupt: true,
				Why: fmt.Sprintf("this board moved from %s to %s. Restarting etcd at the new address", s.Etcd.PeerURL,
					s.Self.PeerURL)}
		}
		if s.Etcd.Proc == ProcRunning {
			return decideRunning(s)
		}
	}
	return etcdStatus(s, startedAs(s, Restart), "this board is using the data on its disk")
}

// decideRunning handles a running member. On the leader it also reconciles the membership.
func decideRunning(s State) Action {
	row := startedAs(s, Restart)
	if (row == Moved || row == MovedAll) && s.Etcd.Quorum == QuorumHeld && !ownURLStale(s) {
		row = Restart
	}
	if a, ok := forkedRunning(s); ok {
		return a
	}
	if a, ok := stepDown(s); ok {
		return a
	}
	stray := movedMembers(s)
	switch {
	case wedged(s):
		return Action{Do: Stop, Row: Restart, Abrupt: true,
			Why: fmt.Sprintf("etcd has not responded for %s. Killing and restarting it",
				s.Now.Sub(s.Unanswered).Round(time.Second))}
	case ownURLStale(s) && answered(s) && !parked(s):
		// The other members may have formed a quorum without this board.
		return updatePeerURL(s)
	case len(stray) > 0 && lasts(s.Leaderless, s.Now, readdressAfter) &&
		(!answeredSince(s, s.Leaderless) || s.Now.Sub(s.Leaderless) >= lostAfter):
		// A quorum that answers may be about to reach this member, so it gets until lostAfter. After that only the
		// quorum's member list can reconnect the member. The database may be right while the log holds older updates;
		// etcd reports the addresses that it replays at a start.
		return Action{Do: Stop, Row: MovedAll, Abrupt: true,
			Why: fmt.Sprintf("etcd has no leader, and the member list has an outdated address for %s. Stopping etcd "+
				"to update the list",
				plain.Count(len(stray), "member"))}
	case s.catchesUp(s.Disk.Member) && (!mayLeave(s) || s.Etcd.Quorum != QuorumHeld):
		return catchUp(s, row)
	case LongLeaderless(s):
		if a, ok := secondVoterByHand(s); ok {
			return a
		}
		if a, ok := checkSuccessor(s); ok {
			return a
		}
		return decideLostQuorum(s)
	case s.Etcd.Quorum == QuorumUnknown && defragmenting(s):
		return busyDefragmenting(s)
	case s.Etcd.Quorum == QuorumUnknown:
		return Action{Do: Wait, Row: row, Why: "etcd is running on this board but has not responded yet",
			WaitsFor: []string{"etcd"},
			Again:    time.Second}
	case s.Etcd.Quorum != QuorumHeld:
		return Action{Do: Wait, Row: row, Why: "etcd is running and waiting for a leader", WaitsFor: deadMembers(s),
			Again: time.Second}
	case ownURLStale(s) && !parked(s):
		return updatePeerURL(s)
	}
	if a, wanted := reannounce(s); wanted {
		return a
	}
	switch {
	case mayLeave(s) && s.Cluster.known(s.Now) && LeaveRefusal(s) == "":
		return leave(s)
	case otherClusterPeer(s) != nil:
		return decideTwoClusters(s)
	case s.Cluster.Fenced && s.Cluster.known(s.Now):
		if s.Request == RequestYield {
			return yield(s, "this board is abandoning its cluster, as requested")
		}
		if a, ok := unfence(s); ok {
			return a
		}
		if a, ok := fencedForRestore(s); ok {
			return a
		}
		return Action{Do: Wait, Row: TwoClusters,
			Why: "writes are blocked: this cluster was about to be replaced by another cluster in this fleet, which " +
				"is no longer reachable",
			WaitsFor: []string{"the other cluster"}, Again: time.Second}.advise(problem.FencedAlone.Remedy())
	case hasCorruptAlarm(s.Etcd):
		return underAlarm(s)
	case s.Etcd.Learner:
		return learnersStep(s, row)
	case s.Etcd.Leader && s.Cluster.known(s.Now):
		if a, open := leadersStep(s); open {
			return a
		}
		if a, ok := leaveLossyLink(s); ok {
			return a
		}
	default:
		if a, ok := takeLeadFromExpelled(s); ok {
			return a
		}
	}
	switch {
	case mayLeave(s):
		return cannotLeaveYet(s)
	case ownURLStale(s):
		return Action{Do: Wait, Row: Moved, Why: fmt.Sprintf("this board moved to %s, but another member is still "+
			"registered at that address. Waiting for that member to be updated or removed", s.Self.PeerURL),
			Again: time.Second}
	}
	return runsWithQuorum(row, "voter", pendingChangesText(s))
}

func runsWithQuorum(row Row, role, more string) Action {
	return Action{Do: Wait, Row: row, Why: "etcd is running as a " + role + " and the cluster has a quorum" + more,
		Unanswered: "etcd is running as a " + role + ", but the cluster has not answered the latest request" + more}
}

// WhyUnanswered returns the reason of an action for a report whose own read no quorum has answered. etcd keeps its
// leader for an election timeout or two after the quorum has gone.
func WhyUnanswered(a Action) string { return cmp.Or(a.Unanswered, a.Why) }

// LongLeaderless reports whether this board's member has had no leader for longer than a few elections take.
func LongLeaderless(s State) bool { return lasts(s.Leaderless, s.Now, lostAfter) }
