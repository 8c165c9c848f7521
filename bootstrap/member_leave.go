package bootstrap

import (
	"slices"
	"time"

	"muster/internal/problem"
)

// leaveNotice is how long a board announces that it leaves before its member is removed. Gossip takes some tenths of a
// second to reach all boards, and their local endpoints as long to move the clients.
const leaveNotice = time.Second

// listPatience is how long a request waits for a fresh member list.
const listPatience = 3 * time.Second

// changePatience replaces it for a request to leave while seats change. It covers a read that times out at a removed
// member, and a new voter's poll and gossip. The command gives up after 10 s.
const changePatience = 7 * time.Second

// AwaitsMemberList reports whether a request, made at that time, must be put off until the member list is read again.
// The list may be some seconds old, and still have a board that has just left. A new voter's gossip metadata lags
// likewise.
func AwaitsMemberList(s State, o Request, given time.Time) bool {
	waited, stale := s.Now.Sub(given), !s.Cluster.AsOf.After(given)
	switch {
	case ownCluster(s) == "":
		return false
	case o == RequestRotate:
		return stale && waited < listPatience && !s.Secret.Epoch.Open() && rotateRefused(s).ID != ""
	case o != RequestLeave || LeaveRefusal(s) == "":
		return o == RequestForget && stale && waited < listPatience
	case s.Etcd.Quorum == QuorumHeld && (stale || memberJoins(s)):
		return waited < changePatience
	}
	return waited < listPatience && (stale || len(unhealthyVoters(s)) > 0)
}

// memberJoins reports whether a member is a learner, or its gossip metadata has not yet shown it as a healthy voter.
func memberJoins(s State) bool {
	return slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		p := memberPeer(s, m.ID)
		return m.ID != s.Disk.Member && (m.Learner || p == nil || p.Alive && !p.Healthy)
	})
}

// mayLeave reports whether this board may remove its member. The request expires, and does not survive the agent, so a
// removal never begins long after the command. The intent only keeps a board out whose member was removed in time.
func mayLeave(s State) bool { return s.Disk.Intent.Do == IntentLeave && s.Request == RequestLeave }

// leaveLapsed reports whether the request to leave is over, and a quorum shows that it came to nothing. Until then the
// member may have been removed just before a power cut. A disk that refuses writes must not keep a running member from
// its other work, and `agent yield` ends the intent anyway.
func leaveLapsed(s State) bool {
	return s.Disk.Intent.Do == IntentLeave && !staysOut(s) && s.Cluster.known(s.Now) && s.Disk.writable() &&
		s.Request != RequestYield
}

// staysOut reports whether archiving the data now would complete a leave. Data that goes for another reason, after the
// request is over, does not take the board out of the fleet.
func staysOut(s State) bool {
	nothing := s.Disk.State == DiskEmpty || s.Disk.State == DiskUnborn
	return s.Disk.Intent.Do == IntentLeft || mayLeave(s) || removedAfterLeave(s) ||
		s.Disk.Intent.Do == IntentLeave && nothing
}

func cannotLeaveYet(s State) Action {
	p := leaveProblem(s)
	return Action{Do: Wait, Row: Leave, Why: "this board was asked to leave the cluster, but cannot leave yet: " + p.Fault,
		WaitsFor: []string{"cluster"}, Again: recheckInterval}.advise(p.Remedy)
}

func withdrawLeave() Action {
	return Action{Do: Pledge, Row: Leave, Why: "this board did not leave the cluster in time. Withdrawing the request, " +
		"so the board stays in the fleet", Again: recheckInterval}
}

// withoutLeavers hides the members whose boards are leaving. If all voters leave at once, the leader thus stays, and
// the last two never remove themselves at the same time.
func withoutLeavers(s State) State {
	s.Cluster.Members = slices.DeleteFunc(slices.Clone(s.Cluster.Members), func(m Member) bool {
		p := memberPeer(s, m.ID)
		return p != nil && p.State == Leave
	})
	return s
}

// leave removes a healthy member that the cluster can do without: it transfers leadership, then gives up the seat. Row
// removed then archives the data.
func leave(s State) Action {
	if s.Etcd.Leader {
		if m, ok := nextLeader(withoutLeavers(s)); ok {
			return Action{Do: Transfer, Row: Leave,
				Why:    "this board is leaving the cluster. Transferring leadership to " + nameOf(s, &m),
				Target: m.ID, Members: s.Cluster.Members, Again: recheckInterval}
		}
		if s.Cluster.voters() > 1 {
			// The other voters may be unable to reach each other.
			return Action{Do: Wait, Row: Leave,
				Why:      "this board cannot leave yet, because it is the leader and no other voter can take over",
				WaitsFor: []string{"leader"}, Again: recheckInterval}.advise(problem.DoctorSaysWhy.Remedy())
		}
	}
	if told := s.Now.Sub(s.Since); s.Row != Leave || told < leaveNotice {
		return Action{Do: Wait, Row: Leave, Why: "this board is leaving the cluster. Waiting for its clients to " +
			"switch to other members",
			WaitsFor: []string{"clients"}, Again: leaveNotice}
	}
	return Action{Do: Remove, Row: Leave, Why: "this board is leaving the cluster. Removing its etcd member",
		Target:  s.Disk.Member,
		Members: s.Cluster.Members, Again: recheckInterval}
}

// decideLeft keeps the board out of the cluster, across restarts of the service, until `agent join` is run again. With
// --foreground every start counts as such a run.
func decideLeft(State) Action {
	return Action{Do: Wait, Row: Leave, Why: "this board has left the cluster as requested, and will not rejoin " +
		"automatically",
		WaitsFor: []string{"agent join"}}.advise(problem.HasLeft.Remedy())
}
