package bootstrap

import "time"

// restartSweep is a board of fleets of every health that was asked to restart, or
// goes down, with and without the restart lock.
func restartSweep() Sweep {
	asked := func(down bool) edit {
		return func(s *State) { s.Restart = RestartRequest{Since: t0.Add(-5 * time.Second), Why: "tried", Down: down} }
	}
	off := func(s *State) { s.TimingDiffers, s.RaftTiming, s.TimingInputs.Runs = t0.Add(-5*time.Second), 500, 100 }
	runs := func(s State) bool { return s.Etcd.Proc == ProcRunning }
	dims := []dim{
		vary(asked(false), asked(true), same, off, func(s *State) { s.Restart.Since = t0.Add(-time.Hour) }),
		vary(same, func(s *State) { s.RestartLock.Until = t0.Add(time.Second) }, func(s *State) { s.RestartLock.Until = t0 },
			func(s *State) { s.RestartLock.Denied = t0.Add(-time.Second) },
			func(s *State) { s.RestartLock.Unknown = true }),
		procs(),
		varyWhere(runs, same, func(s *State) { s.Etcd.Leader = false },
			func(s *State) { s.Etcd.Quorum, s.Etcd.Leader = QuorumLost, false },
			func(s *State) { s.Etcd.Quorum, s.Etcd.Leader, s.Unanswered = QuorumUnknown, false, t0 },
			func(s *State) { s.Etcd.Progress = nil }, func(s *State) { s.Etcd.Learner, s.Etcd.Leader = true, false }),
		varyWhere(runs, same, func(s *State) { s.Cluster.AsOf = t0.Add(-time.Minute) },
			func(s *State) { s.Cluster = Cluster{} }, func(s *State) { s.Cluster.Members = s.Cluster.Members[1:] }),
		varyWhere(runs, same, func(s *State) { edited(s, func(p *Peer) { p.Restarts = true }) },
			func(s *State) { edited(s, func(p *Peer) { p.Healthy = false }) },
			func(s *State) { edited(s, func(p *Peer) { p.Alive, p.Since = false, t0.Add(-time.Second) }) },
			func(s *State) { edited(s, func(p *Peer) { p.Member = "" }) }),
		vary(same, func(s *State) { s.Self.PeerURL = "https://10.0.0.9:2380" },
			func(s *State) { s.Disk = lacking(DiskEmpty) }, func(s *State) { s.Want = Want{} },
			func(s *State) { s.Disk.State = DiskUnknown }, func(s *State) { s.Disk.Hardware = MatchOther },
			func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", t0.Add(-time.Hour) }),
		vary(listening),
	}
	each := func(f func(State)) {
		for _, conditions := range conditionsOf(2) {
			s := fleet(conditions)
			s.Want.Voters = len(s.Cluster.Members)
			product(s, dims, f)
		}
	}
	return Sweep{"a board that is to restart", each, []Verb{Wait, Hold, RestartAgent, RestartEtcd, TakeRestartLock,
		ReleaseRestartLock, Transfer}, []Row{RestartAsked}}
}

// edited changes the first other board.
func edited(s *State, f func(*Peer)) {
	if len(s.Peers) > 0 {
		s.Peers = append([]Peer{with(s.Peers[0], f)}, s.Peers[1:]...)
	}
}
