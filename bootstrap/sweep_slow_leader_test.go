package bootstrap

import "time"

// slowLeaderSweep is a leader whose link is too slow or lossy, or whose disk hangs, among voters that answer or not.
func slowLeaderSweep() Sweep {
	dims := []dim{
		vary(same, func(s *State) { s.Etcd.Congested = true }),
		vary(same, func(s *State) { s.Disk.Hangs = true }),
		vary(same, func(s *State) { s.Link, s.BetterLink = LinkLossy, t0 },
			func(s *State) { s.Link, s.BetterLink = LinkLossy, t0.Add(-time.Minute) }),
		vary(same, linkOfC(LinkSound), linkOfC(LinkLossy)),
		vary(raftHears("a", "b", "c"), raftHears("a", "b"), raftHears("a"), func(s *State) { s.Etcd.Progress = nil }),
		vary(same, func(s *State) { s.SteppedDown = t0.Add(-time.Second) },
			func(s *State) { s.SteppedDown = t0.Add(-30 * time.Second) },
			func(s *State) { s.SteppedDown = t0.Add(-time.Hour) }),
	}
	each := func(f func(State)) { product(voter(), dims, f) }
	return Sweep{"a leader with a slow link or a disk that hangs", each, []Verb{Wait, StepDown, Transfer},
		[]Row{LeaderCongested, LeaderLossy, DiskHangs}}
}
