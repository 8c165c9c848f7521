package bootstrap

import (
	"fmt"
	"slices"
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
)

const (
	// twoClustersAfter is how long a second cluster must be visible before a board reacts. A board that has just
	// archived its data shows its old gossip metadata for a moment.
	twoClustersAfter = 5 * time.Second
	// yieldGrace is how long a yielding board waits for the other boards of its cluster, so that each can still read
	// from their quorum.
	yieldGrace = 15 * time.Second
)

// ClusterOf returns the ID of this board's cluster: the plan's, else the data's, else "". If that cluster is deserted,
// it returns the other cluster's ID. disk and plan may be newer than s.
func ClusterOf(s State, disk Disk, plan *founding.Plan) string {
	switch {
	case Deserted(s):
		return clusterID(s.Founding.Rival)
	case plan != nil:
		return clusterID(plan)
	}
	return disk.Cluster
}

// OthersSeen reports whether a living board holds data of another cluster. The agent must then read whether clients
// ever wrote to this one.
func OthersSeen(s State) bool {
	return s.Disk.Cluster != "" && peerWithOtherData(s, s.Disk.Cluster) != nil
}

// decideTwoClusters handles a running member while another cluster of the fleet also works. A cluster that no client
// ever wrote to is abandoned. It is fenced first, so that no write arrives after the check.
func decideTwoClusters(s State) Action {
	p := otherClusterPeer(s)
	say := fmt.Sprintf("the fleet has two clusters: this board is in cluster %s, and %s is in cluster %s",
		s.Disk.Cluster, p.Name, p.Cluster)
	switch {
	case s.Request == RequestYield:
		return yield(s, say)
	case !mustYield(s, p):
		if a, ok := unfence(s); ok {
			return a
		}
		if s.Etcd.Leader && s.Cluster.known(s.Now) {
			// The leader keeps reconciling the seats meanwhile.
			if a, open := reconcileVoters(s); open {
				return a
			}
		}
		if displaces(s.Plan, p.Cluster) {
			return awaitDisplacedPeer(s, p)
		}
		if s.Founding.Rival == nil && p.Plan != "" && s.Now.Sub(s.Rivaled) < twoClustersAfter {
			// The gossip metadata arrives before the plan, which may say that this cluster was replaced.
			return Action{Do: Wait, Row: TwoClusters, Why: say + ". Waiting for the other cluster's bootstrap plan " +
				"(its list of initial members) to arrive",
				WaitsFor: []string{"plan"}, Again: recheckInterval}
		}
		return hold(TwoClusters, say, problem.BothClustersWork.Remedy(p.Name).At(p.ID))
	case s.Now.Sub(s.Rivaled) < twoClustersAfter:
		return Action{Do: Wait, Row: TwoClusters, Why: say + ". This board's cluster is empty, so its boards are " +
			"about to join the other one",
			Again: time.Second}
	case s.Cluster.Fenced:
		return Action{Do: Pledge, Row: TwoClusters, Why: say + ". This board's cluster is empty, so this board is " +
			"switching to the other one",
			Intent: Intent{Do: IntentYield, Cluster: s.Disk.Cluster}}
	case s.Etcd.Leader:
		return Action{Do: Fence, Row: TwoClusters, Why: say +
			". This board's cluster is empty. Blocking writes to it so that its boards can join the other one",
			Members: s.Cluster.Members,
			Again:   time.Second}
	}
	return Action{Do: Wait, Row: TwoClusters, Why: say + ". This board is about to switch to the other cluster",
		WaitsFor: []string{"leader"}, Again: time.Second}
}

// unfence unblocks writes if keys were found behind the fence. If none were found, the fence must stay: a board may
// already have pledged to yield, and later writes could be lost.
func unfence(s State) (Action, bool) {
	if !s.Cluster.Fenced || !s.Etcd.Leader || !s.Cluster.known(s.Now) || s.Cluster.Keys != KeysSome {
		return Action{}, false
	}
	return Action{Do: Unfence, Row: TwoClusters,
		Why: "this cluster turned out to contain keys, so it will not be replaced by another cluster. Allowing " +
			"writes again",
		Members: s.Cluster.Members, Again: time.Second}, true
}

// mustYield reports whether this board's cluster is the one to yield: its quorum has just reported no keys, and the
// other cluster has some. If both are empty, the higher cluster ID yields.
func mustYield(s State, p *Peer) bool {
	if s.Plan != nil && s.Founding.Rival == nil || !s.Cluster.known(s.Now) || s.Cluster.Keys != KeysNone {
		// Without the other plan this board would have no cluster to join.
		return false
	}
	return p.Keys == KeysSome || p.Keys == KeysNone && s.Disk.Cluster > p.Cluster
}

// Deserted reports whether another plan's cluster works and has replaced this board's cluster. Either it has succeeded
// this cluster, or so many voters of this cluster lost their data that no quorum can form, and no living board has any.
func Deserted(s State) bool {
	if s.Plan == nil || s.Founding.Rival == nil {
		return false
	}
	if displaced(s) {
		return true
	}
	mine, theirs := clusterID(s.Plan), clusterID(s.Founding.Rival)
	if s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumHeld {
		// This board's member has a leader, so its cluster still works.
		return false
	}
	if s.Cluster.known(s.Now) && s.Cluster.ID == mine {
		// A quorum has just answered, so the cluster works even if this board has no member in it.
		return false
	}
	if s.Disk.State == DiskMember && s.Disk.Cluster != mine {
		// The data on this disk is not from the plan's cluster, so the fate of that cluster says nothing about it.
		return false
	}
	if hasSuccessor(s) {
		return mustJoinSuccessor(s)
	}
	works := false
	for _, p := range s.Peers {
		if p.Alive && p.Cluster == mine {
			return false
		}
		works = works || p.Alive && p.Healthy && p.Cluster == theirs
	}
	return works && tallyKnownVoters(s).lostForGood()
}

// leaveDeserted archives the data of a deserted cluster once a quorum of the other cluster has answered and has keys.
// Beside an empty cluster the board holds, because its data may be what the clients are missing.
func leaveDeserted(s State) Action {
	if displaced(s) {
		return leaveDisplaced(s)
	}
	theirs := clusterID(s.Founding.Rival)
	keys := slices.ContainsFunc(s.Peers, func(p Peer) bool {
		if !p.Alive || !p.Healthy {
			// Only a member that is online and has a leader speaks for its cluster.
			return false
		}
		return p.Cluster == theirs && p.Keys == KeysSome
	})
	milder := problem.FleetsClusterSilent
	if !keys {
		milder = problem.FleetsClusterEmpty
	}
	a := archiveIf(s, StaleData, keys && s.Other.known(s.Now) && s.Other.ID == theirs,
		fmt.Sprintf("this board's data belongs to cluster %s, which has permanently lost most of its members. The "+
			"fleet now uses cluster %s", s.Disk.Cluster, theirs), orYield(milder.Remedy()))
	if a.Deserted = s.Disk.Cluster; a.Do == ArchiveData {
		a.Plan = s.Founding.Rival
	}
	return a
}

// yield gives up this board's cluster for the other one.
func yield(s State, say string) Action {
	a := archiveData(s, TwoClusters, say)
	if a.Do == ArchiveData {
		a.Plan = s.Founding.Rival
	}
	return a
}

// finishYield continues after this board has pledged to give up its cluster. The pledge was based on a quorum read, and
// stays valid even if that quorum is gone by now.
func finishYield(s State) Action {
	say := fmt.Sprintf("cluster %s was found empty and is being replaced by the fleet's other cluster",
		s.Disk.Intent.Cluster)
	if s.Cluster.known(s.Now) && s.Cluster.Keys == KeysSome {
		// The fence was removed by hand.
		return awaitYield(s, TwoClusters, say+", but a client has written to it since then",
			orYield(problem.BothClustersHaveKeys.Remedy()))
	}
	if s.Disk.State == DiskMember && s.Disk.Cluster != s.Disk.Intent.Cluster {
		return awaitYield(s, TwoClusters, say+", but this board has data of a different cluster",
			orYield(problem.DataStrange.Remedy()))
	}
	if s.Founding.Rival == nil && s.Plan != nil && clusterID(s.Plan) == s.Disk.Intent.Cluster {
		return Action{Do: Wait, Row: TwoClusters, Why: say + ". Waiting for the other cluster's bootstrap plan (its " +
			"list of initial members) to arrive",
			WaitsFor: []string{"plan"}, Again: time.Second}
	}
	if s.Row != TwoClusters || s.Now.Sub(s.Since) >= yieldGrace+twoClustersAfter {
		// The wait for the other voters is limited, and its time is measured only in this row.
		return yield(s, say)
	}
	for _, p := range s.Peers {
		if p.Alive && p.Role == "voter" && p.Cluster == s.Disk.Intent.Cluster {
			// That voter has to read the fence from the quorum too, which may need this member.
			return Action{Do: Wait, Row: TwoClusters, Why: say + ". Waiting briefly for the empty cluster's other " +
				"boards to switch too",
				WaitsFor: []string{p.Name}, Again: time.Second}
		}
	}
	return yield(s, say)
}

// switchPlan moves an empty board from the plan of a deserted cluster to the other cluster's plan.
func switchPlan(s State) (Action, bool) {
	if !Deserted(s) || s.Now.Sub(s.Settled) < twoClustersAfter {
		return Action{}, false
	}
	if displaced(s) {
		return Action{Do: TakePlan, Row: JoinStandby, Plan: s.Founding.Rival,
				Why: "this board is switching to cluster " + clusterID(s.Founding.Rival) + ", which has the fleet's data"},
			true
	}
	return Action{Do: TakePlan, Row: TwoClusters, Plan: s.Founding.Rival, Deserted: clusterID(s.Plan),
		Why: fmt.Sprintf("cluster %s has permanently lost most of its members. This board is switching to cluster %s",
			clusterID(s.Plan), clusterID(s.Founding.Rival))}, true
}

// decideStaleData handles data of a cluster other than the fleet's.
func decideStaleData(s State, fleets string) Action {
	confirmed := s.Cluster.known(s.Now) && s.Cluster.ID != s.Disk.Cluster
	return archiveIf(s, StaleData, confirmed, anotherClusterWhy(s, fleets), staleDataRemedy(s))
}

// peerWithOtherData returns an online peer with data of a cluster other than id, or nil.
func peerWithOtherData(s State, id string) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Cluster != "" && p.Cluster != id {
			return &s.Peers[i]
		}
	}
	return nil
}

// otherClusterPeer returns a healthy member of another cluster, or nil.
func otherClusterPeer(s State) *Peer {
	if s.Disk.Cluster == "" {
		// This board's disk names no cluster to compare with.
		return nil
	}
	for i, p := range s.Peers {
		if worksInOtherCluster(p, s.Disk.Cluster) {
			return &s.Peers[i]
		}
	}
	return nil
}

// worksInOtherCluster reports whether a board is a healthy member of a cluster other than mine.
func worksInOtherCluster(p Peer, mine string) bool {
	if !p.Alive || !p.Healthy {
		// An old disk that merely holds another cluster's data must not disturb the fleet.
		return false
	}
	// An unknown cluster does not count as a different one.
	return p.Cluster != "" && p.Cluster != mine
}

// SeparateOtherCluster moves a member list of the other cluster from Cluster to Other.
func (o *Observation) SeparateOtherCluster() {
	if other := o.Founding.Rival; other != nil && o.Cluster.ID == clusterID(other) {
		o.Other, o.Cluster = o.Cluster, Cluster{}
	}
}
