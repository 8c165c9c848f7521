package bootstrap

import "time"

// recoveries is a voter without a leader whose owner may go on with its data alone, or has gone on elsewhere.
func recoveries() Sweep {
	base := leaderlessVoter()
	shown := func(id string, n byte) []Peer {
		p := with(*base.peer(id), func(p *Peer) { p.ID = id })
		other := base
		other.Peers = []Peer{p}
		replaced(id)(&other)
		return []Peer{p, other.Peers[0], with(p, func(p *Peer) { p.Healthy = true }),
			with(p, func(p *Peer) { p.Alive, p.Since = false, t0 }),
			with(p, func(p *Peer) { p.Alive, p.Since = false, t0.Add(-time.Hour) }),
			with(other.Peers[0], func(p *Peer) { p.Data, p.Cluster = true, planID() })}
	}
	var fleets [][]Peer
	for _, b := range shown("b", 2) {
		for _, c := range shown("c", 3) {
			fleets = append(fleets, []Peer{b, c})
		}
	}
	next := NextPlan(base, base.Plan.Founders[1], "next")
	dims := []dim{
		peers(nil, fleets...),
		vary(same, func(s *State) { s.Gone = []string{"b"} }, func(s *State) { s.Gone = []string{"b", "c"} }),
		requests("", RequestRecover, RequestYield, RequestLeave),
		intents(Intent{}, recovery(), Intent{Do: IntentRecover, Cluster: "77"}, Intent{Do: IntentLeave}),
		procs(),
		lists(nil, Cluster{}, list("a", "b", "c")),
		vary(func(s *State) { s.Etcd.Quorum, s.Etcd.Leader = QuorumLost, false }, same,
			func(s *State) { s.Etcd.Quorum, s.Etcd.Leader, s.Leaderless = QuorumLost, false, s.Now }),
		vary(same, func(s *State) { s.Disk.State = DiskDamaged }, func(s *State) { s.Disk.Members = list("a").Members },
			func(s *State) { s.Founding.Rival = &next }),
	}
	return Sweep{"a voter whose owner may go on without the others", func(f func(State)) {
		product(base, dims, f)
		eachSuccessor(f)
	}, []Verb{Wait, Hold, Pledge, Stop, ArchiveData, TakePlan}, []Row{Recover, LostQuorum, Restart, TwoClusters}}
}
