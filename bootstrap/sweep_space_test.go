package bootstrap

import "time"

// spaceSweep is a member of a cluster whose databases have every size, at each step of making room.
func spaceSweep() Sweep {
	alarm := func(alarms Alarms) edit {
		return func(s *State) { s.Etcd.Alarms, s.Maintenance.DatabaseReports.Alarmed = alarms, []string{memberID("b")} }
	}
	sign := func(sign SpaceSigns) edit { return func(s *State) { edited(s, func(p *Peer) { p.Space = sign }) } }
	dims := []dim{
		vary(same, sized(5, 5, 5, 5), sized(20, 85, 85, 85), sized(20, 95, 95, 0), sized(75, 76, 76, 0),
			sized(99, 100, 100, 100), sized(99, 5, 100, 5), sized(99, 100, 5, 5), sized(99, 90, 0, 89)),
		vary(same, alarm(AlarmSpace), alarm(AlarmSpace|AlarmCorrupt)),
		vary(same, inRound(), inRound("b"), inRound("a", "b", "c"),
			func(s *State) { s.Maintenance.Doing = MaintenanceTask{SpaceFull, "at work"} },
			func(s *State) { s.Maintenance.DatabaseReports.AsOf = t0.Add(-time.Minute) }),
		vary(same, sign(SignDefragmenting), sign(SignCramped), sign(SignClaim),
			func(s *State) { edited(s, func(p *Peer) { p.Alive = false }) }),
		vary(same, func(s *State) { s.Etcd.Leader = false },
			func(s *State) { s.Etcd.Leader, s.Etcd.Learner = false, true },
			func(s *State) { s.Etcd.Leader, s.Etcd.Quorum = false, QuorumLost },
			func(s *State) { s.Cluster.Fenced = true }, func(s *State) { s.Cluster.AsOf = t0.Add(-time.Minute) }),
		vary(same, byHand),
		vary(same, func(s *State) { s.Restart = RestartRequest{Since: t0.Add(-time.Minute), Why: "tried"} },
			func(s *State) {
				s.Restart = RestartRequest{Since: t0.Add(-time.Minute), Why: "tried"}
				if s.Etcd.Alarms == AlarmSpace {
					s.Claimed = t0.Add(-claimNotice)
				}
			}),
	}
	each := func(f func(State)) { product(pressed(), dims, f) }
	return Sweep{"a database that fills", each, []Verb{Wait, Hold, Compact, Defragment, ClearSpace, Transfer,
		RestartAgent}, []Row{SpaceTight, SpaceLoose, SpaceFull}}
}
