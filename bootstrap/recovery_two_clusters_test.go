package bootstrap

import (
	"time"

	"muster/bootstrap/founding"
)

// clustersRows are the cases of a cluster without a quorum, and of two clusters in one fleet.
func clustersRows() []row {
	return []row{
		{"lost-quorum", voter, func(s *State) {
			s.Etcd.Quorum, s.Leaderless, s.Cluster = QuorumLost, t0.Add(-12*time.Second), Cluster{}
		}, Wait, "no leader for 12s"},
		{"two-clusters founding beside data", empty, func(s *State) {
			s.Plan, s.Peers = plan(), []Peer{with(peer("b", 2), func(p *Peer) { p.Data, p.Cluster = true, "77" })}
		}, Hold, "but b already has data of cluster 77"},
		{"two-clusters two plans", empty, func(s *State) { s.Plan, s.Founding.Rival = plan(), otherClusterPlan() },
			Hold,
			"was bootstrapped twice"},
		{"two-clusters and no plan", voter, func(s *State) {
			s.Plan, s.Etcd, s.Cluster, s.peer("b").Cluster = nil, Etcd{Proc: ProcStopped}, Cluster{}, "77"
		}, Hold, "b has data of cluster 77"},
		{"restart beside another cluster", voter, func(s *State) {
			s.Etcd, s.Cluster, s.Here = Etcd{Proc: ProcStopped}, Cluster{}, t0.Add(-time.Minute)
			holding("77")(s.peer("d"))
		}, Start, "is using the data on its disk"},
		{"two-clusters while it runs", voter, func(s *State) { holding("77")(s.peer("d")) }, Hold,
			"two clusters: this board is in cluster"},
		{"restart beside an old card", voter, func(s *State) {
			s.Etcd, s.Cluster, s.Here = Etcd{Proc: ProcStopped}, Cluster{}, t0.Add(-time.Minute)
			s.peer("d").Data, s.peer("d").Cluster = true, "77"
		}, Start, "is using the data on its disk"},
		{"restart not beside its own ID", voter,
			func(s *State) { s.Etcd, s.Shadow = Etcd{Proc: ProcStopped}, "10.0.0.7" }, Wait, "has the same board ID"},
		{"two-clusters", unwritten, nil, Fence, "This board's cluster is empty"},
		{"two-clusters written", unwritten, func(s *State) { s.Cluster.Keys = KeysSome }, Hold,
			"two clusters: this board is in cluster"},
		{"two-clusters not known whether written", unwritten, func(s *State) { s.Cluster.Keys = KeysUnknown }, Hold,
			"two clusters: this board is in cluster"},
		{"two-clusters the other one is not known", unwritten, func(s *State) { s.peer("e").Keys = KeysUnknown }, Hold,
			"two clusters: this board is in cluster"},
		{"two-clusters of two empty ones the higher ID gives way", unwritten,
			func(s *State) { s.peer("e").Keys, s.peer("e").Cluster = KeysNone, "0000000000000001" }, Fence,
			"This board's cluster is empty"},
		{"two-clusters of two empty ones the lower ID stays", unwritten,
			func(s *State) { s.peer("e").Keys, s.peer("e").Cluster = KeysNone, "ffffffffffffffff" }, Hold,
			"two clusters: this board is in cluster"},
		{"two-clusters no plan to go to", unwritten, func(s *State) { s.Founding.Rival = nil }, Hold,
			"two clusters: this board is in cluster"},
		{"two-clusters a moment", unwritten, func(s *State) { s.Rivaled = t0 }, Wait, "about to join"},
		{"two-clusters a follower", unwritten, func(s *State) { s.Etcd.Leader = false }, Wait, "about to switch"},
		{"two-clusters fenced", unwritten, func(s *State) { s.Cluster.Fenced = true }, Pledge,
			"is switching to the other one"},
		{"two-clusters fenced too late", unwritten,
			func(s *State) { s.Cluster.Fenced, s.Cluster.Keys = true, KeysSome }, Unfence, "Allowing writes again"},
		{"two-clusters pledged", unwritten, func(s *State) { s.Disk.Intent = pledge() }, Stop, "is being replaced"},
		{"two-clusters pledged and stopped", unwritten,
			func(s *State) { s.Disk.Intent, s.Etcd.Proc = pledge(), ProcStopped }, ArchiveData, "is being replaced"},
		{"two-clusters pledged, the others follow", unwritten,
			func(s *State) { s.Disk.Intent, s.Row, s.Since = pledge(), TwoClusters, t0 }, Wait,
			"other boards to switch too"},
		{"two-clusters on request", unwritten, func(s *State) { s.Request, s.Cluster.Keys = RequestYield, KeysSome }, Stop,
			"two clusters: this board is in cluster"},
		{"two-clusters nothing here, and the founders have other disks", desertedBoard,
			func(s *State) { s.Self.Life, s.Disk = "a2", empty().Disk }, TakePlan, "This board is switching to cluster"},
		{"two-clusters this board is one of the two founders with another disk", desertedBoard, func(s *State) {
			s.Self.Life, s.Disk, s.peer("c").Alive = "a2", empty().Disk, false
		}, TakePlan, "This board is switching to cluster"},
		{"found/plan-knows-me-not the founders are only off", desertedBoard, func(s *State) {
			s.Self.Life, s.Disk = "a2", empty().Disk
			s.peer("b").Alive, s.peer("c").Alive = false, false
		}, Wait, "(it has no etcd data). It is waiting for the cluster"},
		{"stale-data deserted", desertedBoard, nil, Hold, "permanently lost"},
		{"stale-data deserted, by the other quorum's word", desertedBoard, func(s *State) {
			s.Other = Cluster{AsOf: t0, ID: FormatID(otherClusterPlan().ClusterID()), Members: list("a").Members}
		}, ArchiveData, "permanently lost"},
		{"stale-data deserted for a cluster without keys", desertedBoard, func(s *State) {
			s.Other = Cluster{AsOf: t0, ID: FormatID(otherClusterPlan().ClusterID()), Members: list("a").Members}
			s.peer("b").Keys = KeysNone
		}, Hold, "permanently lost"},
		{"restart beside a cluster at work, the others are only off", desertedBoard,
			func(s *State) { s.peer("c").Alive = false }, Start, "is using the data on its disk"},
	}
}

func otherClusterPlan() *founding.Plan {
	p := plan()
	p.Token = "another"
	return p
}

func pledge() Intent { return Intent{Do: IntentYield, Cluster: planID()} }

// unwritten is a leader whose cluster has no keys, while board e works in the
// cluster of another plan, which has some.
func unwritten() State {
	s := voter()
	s.Founding.Rival, s.Rivaled, s.Cluster.Keys = otherClusterPlan(), t0.Add(-time.Minute), KeysNone
	*s.peer("d") = with(peer("e", 5), func(p *Peer) {
		holding(FormatID(otherClusterPlan().ClusterID()))(p)
		p.Keys = KeysSome
	})
	return s
}

// desertedBoard holds data of a cluster whose other two founders live on with other
// disks, b as a member of another cluster.
func desertedBoard() State {
	s := stopped()
	s.Founding.Rival = otherClusterPlan()
	s.Peers = []Peer{
		with(peer("b", 2), func(p *Peer) {
			holding(FormatID(otherClusterPlan().ClusterID()))(p)
			p.Life, p.Keys = "b2", KeysSome
		}),
		with(peer("c", 3), func(p *Peer) { p.Life = "c2" }),
	}
	return s
}
