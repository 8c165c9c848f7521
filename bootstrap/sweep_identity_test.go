package bootstrap

import "time"

// identities is a board whose disk may be another one's, with every request, beside boards that may be
// the one it was made on.
func identities() Sweep {
	b, c := with(peer("b", 2), holding(planID())), with(peer("c", 3), holding(planID()))
	namesake := with(peer("a", 7), func(p *Peer) { p.Life = "a1" })
	host := with(peer("e", 5), func(p *Peer) { holding(planID())(p); p.Member = memberID("a") })
	off := func(p Peer) Peer { p.Alive = false; return p }
	looked := func(d time.Duration) edit { return func(s *State) { s.Here = s.Now.Add(-d) } }
	base := stopped()
	dims := []dim{
		vary(same, func(s *State) { s.Disk = lacking(DiskUnknown) }, func(s *State) { s.Disk = lacking(DiskEmpty) },
			func(s *State) { s.Disk = lacking(DiskEmpty); s.Disk.Born = true },
			func(s *State) { s.Disk = lacking(DiskUnborn) }, func(s *State) { s.Disk.State = DiskDamaged }),
		vary(same, func(s *State) { s.Disk.Hardware = MatchUnknown }, func(s *State) { s.Disk.Hardware = MatchOther },
			func(s *State) { s.Disk.Hardware = MatchLikely }),
		vary(same, func(s *State) { s.Disk.Signature = MatchOther },
			func(s *State) { s.Disk.Signature = MatchUnknown }),
		peers(nil, nil, []Peer{b, c}, []Peer{namesake, b, c}, []Peer{off(namesake), b, c}, []Peer{b, host},
			[]Peer{b, off(host)}),
		vary(looked(time.Hour), looked(0), looked(3*time.Second), func(s *State) { s.Here = time.Time{} },
			func(s *State) { s.Self.PeerURL, s.Here = "", time.Time{} }),
		vary(same, func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", s.Now },
			func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", s.Now.Add(-time.Minute) }),
		lists(nil, Cluster{}, list("a", "b", "c"), list("b", "c")),
		intents(Intent{}, Intent{Do: IntentArchive}, Intent{Do: IntentLeave}),
		procs(),
		requests("", RequestClaim, RequestYield),
	}
	return Sweep{"a board whose disk may be another's", func(f func(State)) { product(base, dims, f) },
		[]Verb{Wait, Hold, Start, Stop, ArchiveData, Claim}, []Row{Clone, Twin, Restart, Damaged, NoAddress}}
}
