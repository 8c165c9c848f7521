package bootstrap

import (
	"slices"
	"time"
)

// lifeRows are the cases of a board whose fleet has a cluster.
func lifeRows() []row {
	long := t0.Add(-time.Minute)
	return []row{
		{"join/standby", empty, func(s *State) {
			s.Self.ID, s.Self.Life, s.Plan, s.Cluster = "d", "d1", plan(), list("a", "b", "c")
		}, Wait, "3 voters, and this board is a standby"},
		{"join/standby by the word of a member", empty, func(s *State) {
			s.Self.ID, s.Self.Life, s.Plan = "d", "d1", plan()
			s.Peers = []Peer{with(peer("b", 2), holding(planID()))}
		}, Wait, "is a standby"},
		{"join/seated", seatedBoard, nil, Start, "was added to the cluster"},
		{"join/standby a seat for another life is not its own", seatedBoard,
			func(s *State) { s.peer("b").Seat.Life = "d0" }, Wait, "is a standby"},
		{"join/standby a seat that nobody vouches for", seatedBoard, func(s *State) { s.peer("b").Seat = Seat{} }, Wait,
			"is a standby"},
		{"join/standby a seat that was started before", seatedBoard,
			func(s *State) { s.member("d").Started = true }, Wait, "is a standby"},
		{"join/standby a seat at another address", seatedBoard,
			func(s *State) { s.Self.PeerURL = "https://10.0.0.5:2380" }, Wait, "is a standby"},
		{"join/standby a seat of an old list", seatedBoard, func(s *State) { s.Cluster.AsOf = t0.Add(-time.Minute) },
			Wait, "is a standby"},

		{"restart", stopped, nil, Start, "is using the data on its disk"},
		{"restart asks the quorum first", stopped, func(s *State) { s.Here = t0 }, Wait, "asking the cluster"},
		{"restart looks for the others first", stopped, func(s *State) {
			s.Here = t0
			for i := range s.Peers {
				s.Peers[i].Alive = false
			}
		}, Wait, "is looking for the other members"},
		{"restart all are here and none works", stopped, func(s *State) {
			s.Here, s.peer("b").Healthy, s.peer("c").Healthy = t0, false, false
		}, Start, "is using the data on its disk"},
		{"restart alone", stopped, func(s *State) { s.Here, s.Disk.Members = t0, list("a").Members }, Start,
			"is using the data on its disk"},
		{"restart not on the word of a server that was removed", stopped, func(s *State) {
			s.Cluster, s.Etcd.Fault, s.Etcd.Ended = list("a", "b", "c"), FaultRemoved, t0.Add(time.Second)
			s.Now = t0.Add(2 * time.Second)
		}, Wait, "member was removed. Asking the cluster"},
		{"restart running", voter, nil, Wait, "is running as a voter and the cluster has a quorum"},
		{"restart waits for a leader", voter,
			func(s *State) { s.Etcd.Quorum, s.Cluster, s.peer("b").Alive = QuorumLost, Cluster{}, false }, Wait,
			"waiting for a leader"},
		{"restart after a crash", voter, func(s *State) {
			s.Etcd = Etcd{Proc: ProcBackoff, Crashes: 2, LastWords: "disk full", RetryAt: t0.Add(time.Second)}
		}, Wait, "exited unexpectedly 2 times: disk full"},
		{"moved", voter, func(s *State) { s.Self.PeerURL = "https://10.0.0.9:2380" }, Stop, "this board moved from"},
		{"moved starts at the new place", stopped, func(s *State) { s.Self.PeerURL = "https://10.0.0.9:2380" }, Start,
			"registered at https://10.0.0.1:2380"},
		{"moved by the plan's word", stopped, func(s *State) {
			s.Disk.PeerURL, s.Self.PeerURL = "", "https://10.0.0.9:2380"
		}, Start, "registered at https://10.0.0.1:2380"},
		{"moved tells the quorum", voter, func(s *State) {
			s.Self.PeerURL, s.Etcd.PeerURL = "https://10.0.0.9:2380", "https://10.0.0.9:2380"
		}, Update, "updating its peer URL in the member list to https://10.0.0.9:2380"},
		{"moved to where another member is listed, whose board will say where it went", voter, func(s *State) {
			takesPlaceOf(s, "b")
		}, Update, "on a temporary port"},
		{"moved to where a member is listed whose board is away", voter, func(s *State) {
			takesPlaceOf(s, "b")
			s.peer("b").Alive, s.peer("b").Since = false, t0.Add(-lostAfter)
		}, Update, "Updating that member's peer URL first"},
		{"moved to where a member is listed whose board was there a moment ago", voter, func(s *State) {
			takesPlaceOf(s, "b")
			s.peer("b").Alive, s.peer("b").Since = false, t0
		}, Update, "on a temporary port"},
		{"moved says it again where a peer lists it elsewhere", voter,
			func(s *State) { s.peer("b").Mislists = memberID("a") }, Update, "b has an outdated address for this board"},
		{"restart a peer misses another member", voter, func(s *State) { s.peer("b").Mislists = memberID("c") }, Wait,
			"has a quorum"},
		{"restart a peer that is gone misses it", voter,
			func(s *State) { s.peer("b").Mislists, s.peer("b").Alive = memberID("a"), false }, Wait, "has a quorum"},
		{"moved/all while the list is not known", voter, func(s *State) {
			s.Disk.Readdressed, s.Cluster, s.StartedAs = true, Cluster{}, MovedAll
		}, Wait, "is reading the member list before"},
		{"moved one of the others too, a quorum is in place", stopped,
			func(s *State) { s.peer("b").PeerURL = "https://10.0.0.8:2380" }, Readdress,
			"an outdated address for 1 member"},
		{"moved/all", stopped, func(s *State) {
			s.Self.PeerURL, s.peer("b").PeerURL = "https://10.0.0.9:2380", "https://10.0.0.8:2380"
		}, Readdress, "an outdated address for 2 members"},
		{"moved/all starts after the rewriting", stopped, func(s *State) { s.Disk.Readdressed = true }, Start,
			"is using the data on its disk"},
		{"moved/all tells the quorum", voter, func(s *State) { s.Disk.Readdressed = true }, Update,
			"updating its peer URL in the member list"},
		{"moved/all stranded", voter, func(s *State) {
			s.Etcd.Quorum, s.Leaderless, s.Cluster = QuorumLost, t0.Add(-readdressAfter), Cluster{}
			s.peer("b").PeerURL = "https://10.0.0.8:2380"
		}, Stop, "an outdated address for 1 member"},
		{"moved/all undone by what the log replayed", voter, func(s *State) {
			s.Disk.Readdressed, s.StartedAs, s.Cluster.AsOf, s.Etcd.Ended = true, MovedAll, t0.Add(-5*time.Second),
				t0.Add(-4*time.Second)
			s.Etcd.Quorum, s.Leaderless, s.peer("b").PeerURL = QuorumLost, t0.Add(-readdressAfter), "https://10.0.0.8:2380"
		}, Stop, "an outdated address for 1 member"},
		{"moved/all rewritten once more", stopped, func(s *State) {
			s.Disk.Readdressed = true
			s.Self.PeerURL, s.peer("b").PeerURL = "https://10.0.0.9:2380", "https://10.0.0.8:2380"
		}, Readdress, "an outdated address for 2 members"},
		{"restart on its way through the log while a quorum answers", voter, func(s *State) {
			s.Etcd.Quorum, s.Leaderless, s.peer("b").PeerURL = QuorumLost, t0.Add(-readdressAfter), "https://10.0.0.8:2380"
		}, Wait, "waiting for a leader"},
		{"restart another moved, and the quorum knows", voter,
			func(s *State) { s.peer("b").PeerURL = "https://10.0.0.8:2380" }, Wait, "is running as a voter"},
		{"removed before it ever ran", empty, func(s *State) { s.Plan, s.Cluster = plan(), list("b", "c") }, ArchiveData,
			"is not in the member list"},
		{"restart etcd does not answer", voter, func(s *State) { s.Etcd.Quorum = QuorumUnknown }, Wait,
			"has not responded yet"},
		{"removed", voter, func(s *State) { s.Cluster = list("b", "c") }, Stop, "has removed this board's member"},
		{"removed while off", stopped, func(s *State) { s.Cluster = list("b", "c") }, ArchiveData,
			"has removed this board's member"},
		{"removed and backing off", stopped, func(s *State) { s.Cluster, s.Etcd.Proc = list("b", "c"), ProcBackoff },
			ArchiveData, "has removed this board's member"},
		{"re-flashed at the leader", voter, func(s *State) {
			*s.peer("b") = with(peer("b", 2), func(p *Peer) { p.Life = "b2" })
			s.progress("b").Active = false
		}, Remove, "came back with an empty disk"},
		{"restart a new life whose member answers is not re-flashed", voter, func(s *State) {
			*s.peer("b") = with(peer("b", 2), func(p *Peer) { p.Life = "b2" })
		}, Wait, "is running as a voter"},
		{"restart not while another voter is silent", voter, func(s *State) {
			*s.peer("b") = with(peer("b", 2), func(p *Peer) { p.Life = "b2" })
			s.progress("b").Active, s.progress("c").Active = false, false
		}, Wait, "is running as a voter"},
		{"re-flashed", empty, func(s *State) { s.Self.Life, s.Plan, s.Cluster = "a2", plan(), list("a", "b", "c") },
			Wait, "came back with an empty disk"},
		{"leave", voter, func(s *State) { s.Request = RequestLeave }, Pledge, "asked to leave"},
		{"leave hands over leadership", leaving, nil, Transfer, "Transferring leadership to b"},
		{"leave hands over to a voter that stays", leaving, func(s *State) { s.peer("b").State = Leave }, Transfer,
			"Transferring leadership to c"},
		{"leave keeps the leader while all others leave", leaving,
			func(s *State) { s.peer("b").State, s.peer("c").State = Leave, Leave }, Wait, "no other voter can take over"},
		{"leave tells the others first", leaving, func(s *State) { s.Etcd.Leader = false }, Wait, "its clients to switch"},
		{"leave lets its clients move", leaving, func(s *State) {
			s.Etcd.Leader, s.Row, s.Since = false, Leave, s.Now.Add(-leaveNotice+1)
		}, Wait, "its clients to switch"},
		{"leave removes its member", leaving, func(s *State) {
			s.Etcd.Leader, s.Row, s.Since = false, Leave, s.Now.Add(-leaveNotice)
		}, Remove, "Removing its etcd member"},
		{"removed ends etcd to leave", leaving, func(s *State) { s.Cluster = list("b", "c") }, Stop, "has removed"},
		{"leave archives its data", leaving, func(s *State) { s.Cluster, s.Etcd.Proc = list("b", "c"), ProcStopped },
			ArchiveData, "completes leaving"},
		{"leave not without the others", leaving,
			func(s *State) { s.peer("b").Alive, s.peer("c").Healthy = false, false }, Wait,
			"cannot leave yet: b is not healthy, c is not healthy"},
		{"leave is withdrawn after its request", leaving, func(s *State) { s.Request = "" }, Pledge, "Withdrawing"},
		{"restart yields without leaving once the request to leave is over", leaving,
			func(s *State) { s.Request, s.Cluster, s.Etcd.Proc = RequestYield, Cluster{}, ProcStopped },
			ArchiveData, "continuing as an empty board"},
		{"leave is withdrawn before the data goes for another reason", leaving,
			func(s *State) { s.Request, s.Disk.State = "", DiskDamaged }, Pledge, "Withdrawing"},
		{"restart does not leave late because its disk is full", leaving, func(s *State) {
			s.Request, s.Disk.Unwritable, s.Etcd.Leader, s.Since = "", FaultFull, false, s.Now.Add(-time.Hour)
		}, Wait, "is running as a voter"},
		{"restart asks a quorum before it withdraws a leave", leaving,
			func(s *State) { s.Request, s.Cluster = "", Cluster{} }, Wait, "is running as a voter"},
		{"leave ends after a power cut if the member is gone", leaving,
			func(s *State) { s.Request, s.Cluster, s.Etcd.Proc = "", list("b", "c"), ProcStopped },
			ArchiveData, "completes leaving"},
		{"leave as a standby", empty, func(s *State) { s.Disk.Intent.Do = IntentLeave }, ArchiveData, "is leaving"},
		{"leave is over", empty, func(s *State) { s.Disk.Intent.Do = IntentLeft }, Wait, "has left"},
		{"recover", lonelyVoter, func(s *State) {
			s.Request = RequestRecover
		}, Pledge, "is creating a new cluster from its data"},
		{"recover ends etcd first", lonelyVoter, func(s *State) { s.Disk.Intent, s.Here = recovery(), long }, Stop,
			"is creating a new cluster"},
		{"recover makes the data", lonelyVoter, func(s *State) {
			s.Disk.Intent, s.Etcd.Proc, s.Here = recovery(), ProcStopped, long
		}, ArchiveData, "is creating a new cluster"},
		{"recover looks for the old cluster first after a power cut", lonelyVoter, func(s *State) {
			s.Disk.Intent, s.Etcd.Proc, s.Here = recovery(), ProcStopped, t0
		}, Wait, "whether the old cluster is still running"},
		{"idle/no-address a request to recover waits", lonelyVoter, func(s *State) {
			s.Disk.Intent, s.Etcd.Proc, s.Here, s.Self.PeerURL = recovery(), ProcStopped, long, ""
		}, Wait, "no IP address"},
		{"stale-data of an earlier generation waits for the present one", stopped, func(s *State) {
			next := NextPlan(*s, s.Plan.Founders[1], "next")
			s.Founding.Rival, s.Disk.Watched, s.Cluster = &next, false, Cluster{}
			for i := range s.Peers {
				s.Peers[i].Healthy = false
			}
		}, Wait, "before the cluster was last recovered"},
		{"stale-data of two old boards that come back together", stopped, func(s *State) {
			next := NextPlan(*s, s.Plan.Founders[1], "next")
			s.Founding.Rival, s.Disk.Watched, s.Cluster = &next, false, Cluster{}
			s.Peers = slices.Clone(s.Peers)
			for i := range s.Peers {
				s.Peers[i].Healthy, s.Peers[i].Role = false, "none"
			}
			p := s.peer("d")
			p.Healthy, p.Role, p.Cluster, p.Member, p.Keys = true, "voter", clusterID(&next), "99", KeysSome
			s.Other = Cluster{AsOf: t0, ID: clusterID(&next), Members: list("a").Members}
		}, ArchiveData, "now uses cluster"},
		{"stale-data of a cluster that still runs elsewhere gives way only on request", stopped, func(s *State) {
			next := NextPlan(*s, s.Plan.Founders[1], "next")
			s.Founding.Rival, s.Disk.Watched, s.Cluster = &next, false, Cluster{}
			s.Peers = slices.Clone(s.Peers)
			for i := range s.Peers {
				s.Peers[i].Healthy, s.Peers[i].Role = false, "voter"
			}
			p := s.peer("d")
			p.Healthy, p.Role, p.Cluster, p.Member, p.Keys = true, "voter", clusterID(&next), "99", KeysSome
			s.Other = Cluster{AsOf: t0, ID: clusterID(&next), Members: list("a").Members}
		}, Wait, "before the cluster was last recovered"},
		{"recover from a snapshot", emptied, func(s *State) { s.Request, s.From = RequestRecover, "0007-1234" }, Pledge,
			"from snapshot 0007-1234"},
		{"recover from a snapshot makes the data", emptied,
			func(s *State) {
				s.Disk.Intent, s.Here = Intent{Do: IntentRecover, Cluster: planID(), From: "0007-1234"}, long
			}, ArchiveData, "from snapshot 0007-1234"},
		{"recover is called off by a quorum", lonelyVoter, func(s *State) {
			s.Disk.Intent, s.Etcd.Proc, s.Cluster = recovery(), ProcStopped, list("a", "b", "c")
		}, Pledge, "the recovery is cancelled"},
	}
}

// seatedBoard is board d, for whose life d1 the leader on b added member 99.
func seatedBoard() State {
	s := empty()
	s.Self.ID, s.Self.Life, s.Self.PeerURL, s.Plan, s.Cluster = "d", "d1", "https://10.0.0.4:2380", plan(),
		list("a", "b", "c")
	s.Cluster.Members = append(s.Cluster.Members, Member{ID: "99", PeerURL: "https://10.0.0.4:2380", Learner: true})
	s.Peers = []Peer{with(peer("b", 2), func(p *Peer) { holding(planID())(p); p.Seat = Seat{"99", "d", "d1"} })}
	return s
}

func leaving() State {
	s := voter()
	s.Disk.Intent.Do, s.Request = IntentLeave, RequestLeave
	return s
}

// takesPlaceOf has this board at the address where another one's member is listed.
func takesPlaceOf(s *State, board string) {
	m := findMember(s.Cluster.Members, memberID(board))
	s.Self.PeerURL, s.Etcd.PeerURL, s.Here = m.PeerURL, m.PeerURL, t0.Add(-lostAfter)
}
