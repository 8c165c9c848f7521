package bootstrap

import (
	"slices"
	"time"
)

// rotateSweep is a board of a fleet whose secret is being changed, with each other board in another phase.
func rotateSweep() Sweep {
	epochs := []Epoch{{}, {Secret: formerSecret}, {Secret: formerSecret, Next: rotation1},
		{Secret: formerSecret, Next: rotation1, Phase: PhaseHears},
		{Secret: formerSecret, Next: rotation1, Phase: PhaseSpeaks},
		{Secret: comingSecret}}
	other := func(i int, f func(p *Peer)) edit {
		return func(s *State) {
			s.Peers = slices.Clone(s.Peers)
			f(&s.Peers[i])
		}
	}
	in := func(i int) dim {
		var out []edit
		for _, e := range epochs {
			out = append(out, other(i, func(p *Peer) { p.Epoch = e }))
		}
		return vary(out...)
	}
	var own []edit
	for _, e := range epochs[1:] {
		own = append(own, func(s *State) { s.Secret.Epoch, s.Secret.Runs = e, e.Trusts() })
	}
	dims := []dim{
		vary(own...), in(0), in(2),
		vary(same, func(s *State) { s.Secret.Epoch.Finish = true }, func(s *State) { s.Secret.Late = true }),
		vary(same, func(s *State) { s.Secret.Runs, s.OffTrust = "cccccccc", t0.Add(-time.Minute) }),
		vary(func(s *State) { s.Here = t0.Add(-time.Hour) }, func(s *State) { s.Here = t0 }),
		vary(same, func(s *State) { s.Cluster = Cluster{} }, func(s *State) { s.Cluster = list("a") },
			func(s *State) { s.Peers = s.Peers[1:] }),
		varyWhere(func(s State) bool { return len(s.Peers) > 2 }, same,
			other(2, func(p *Peer) { p.Alive, p.Since = false, t0.Add(-time.Hour) }),
			other(2, func(p *Peer) { p.Alive, p.Since = false, t0.Add(-time.Second) }),
			other(2, func(p *Peer) { p.Alive, p.Unsettled = true, true })),
	}
	each := func(f func(State)) {
		s := voter()
		s.Peers[1].Epoch = epochs[3]
		product(s, dims, f)
	}
	return Sweep{"the secret is being changed", each, []Verb{Wait, Advance, TakeRestartLock, RestartEtcd}, []Row{Rotate, Late}}
}
