package bootstrap

import "time"

func congestionRows() []row {
	congested := func() State {
		s := voter()
		raftHears("a", "b", "c")(&s)
		s.Etcd.Congested = true
		return s
	}
	steppedDown := func(ago time.Duration) edit { return func(s *State) { s.SteppedDown = t0.Add(-ago) } }
	without := func(third func(*Peer)) edit {
		return func(s *State) { raftHears("a", "b")(s); third(&s.Peers[1]) }
	}
	return []row{
		{"leader/congested the others are a quorum", congested, nil, StepDown, "stepping down as leader"},
		{"leader/congested again after a minute", congested, steppedDown(time.Minute), StepDown, "too slow"},
		{"restart a congested leader has just tried", congested, steppedDown(time.Second), Wait, ""},
		{"leader/congested a follower is on, but not heard", congested, raftHears("a", "b"), StepDown, "too slow"},
		{"restart a congested leader hears nobody", congested, raftHears("a"), Wait, ""},
		{"restart a congested leader is needed for the quorum", congested, without(func(p *Peer) { p.Alive = false }), Wait, ""},
		{"restart a congested leader's follower restarts", congested, without(func(p *Peer) { p.Restarts = true }), Wait, ""},
	}
}
