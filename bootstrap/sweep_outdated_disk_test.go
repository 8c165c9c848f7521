package bootstrap

import (
	"slices"
	"time"
)

// words that other boards may say of board a's member.
func witnessAnswers() dim {
	saw := memberID("a")
	return vary(same,
		witnessed(remembers("b", LogPosition{5, 200})), witnessed(remembers("b", LogPosition{5, 200}, saw)),
		witnessed(remembers("b", LogPosition{5, 500}, saw)), witnessed(remembers("b", LogPosition{6, 100})),
		witnessed(remembers("b", LogPosition{5, 200}), remembers("c", LogPosition{5, 200})),
		witnessed(remembers("b", LogPosition{5, 200}, saw), remembers("c", LogPosition{5, 201})),
		witnessed(WitnessAnswer{Board: "b"}, WitnessAnswer{Board: "c"}), witnessed(WitnessAnswer{Board: "b"}),
		witnessed(WitnessAnswer{Board: "b", Others: 2, MemberHosts: remembers("b", LogPosition{5, 500}).MemberHosts}),
		witnessed(WitnessAnswer{Board: "b", MemberHosts: []MemberHost{{Member: "77", Board: "a", Life: "a0",
			Log: LogPosition{9, 9}}}}))
}

// olderDisks is a member whose agent has just started, with whatever others remember of it.
func olderDisks() Sweep {
	others := list("b", "c")
	// What is independent of the others' word is tried with two of the many.
	unheard := func(s State) bool { return len(s.WitnessAnswers) < 2 }
	dims := []dim{
		vary(same, func(s *State) { s.Disk.Watched = true }),
		witnessAnswers(),
		vary(same, func(s *State) { s.Disk.Log = LogPosition{} }, func(s *State) { s.Disk.Log = LogPosition{5, 600} },
			func(s *State) { s.Disk.Log = LogPosition{7, 150} }),
		vary(same, func(s *State) {
			s.Inquiring, s.Peers = t0.Add(-2*time.Second), slices.Clone(s.Peers)
			for i := range s.Peers {
				s.Peers[i].Since = s.Inquiring
			}
		}, func(s *State) { s.Inquiring = t0.Add(-2 * time.Second) },
			func(s *State) { s.Inquiring = t0.Add(-time.Minute) }, func(s *State) { s.Inquiring = time.Time{} }),
		vary(same, func(s *State) { s.Here = t0 }),
		vary(same, func(s *State) { s.Disk.Members = s.Disk.Members[:1] }, func(s *State) { s.Disk.Members = nil }),
		varyWhere(unheard, same, func(s *State) { s.Disk.PeerURL = "https://10.0.0.99:2380" }),
		varyWhere(func(s State) bool { return s.Peers[0].Since.Equal(t0) }, same, func(s *State) { s.Peers = nil },
			func(s *State) { s.Peers = voter().Peers }),
		lists(nil, Cluster{}, list("a", "b", "c"), others),
		vary(same, func(s *State) { s.Etcd.Proc = ProcBackoff },
			func(s *State) { s.Etcd.Proc, s.Etcd.Quorum = ProcRunning, QuorumHeld }),
		requestsWhere(unheard, "", RequestYield),
		varyWhere(unheard, same, func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", s.Now.Add(-time.Second) }),
	}
	return Sweep{"a member whose disk may be older", func(f func(State)) { product(doubting(), dims, f) },
		[]Verb{Wait, Hold, Start, ArchiveData, Stop}, []Row{DiskOlder, Restart, Moved, Removed}}
}

// olderBlanks is a board without data whose agent has just started, as a founder and as
// a standby.
func olderBlanks() Sweep {
	strange := plan()
	strange.Founders = strange.Founders[1:]
	dims := []dim{
		vary(same, func(s *State) { s.Disk.Watched = true }),
		vary(same, func(s *State) { s.Plan = strange }, func(s *State) { s.Plan = nil }),
		witnessAnswers(),
		vary(same, func(s *State) { s.Founding.Forgot = true }),
		vary(same, func(s *State) { s.Disk.State = DiskUnborn },
			func(s *State) { s.Disk.State, s.Disk.Unlogged = DiskDamaged, true }),
		vary(same, func(s *State) { s.Disk.Born = true }),
		intents(Intent{}, begun(), Intent{Do: IntentJoin, Member: "99"}, Intent{Do: IntentArchive},
			Intent{Do: IntentLeave}, Intent{Do: IntentLeft}),
		vary(same, func(s *State) { s.Inquiring = t0.Add(-time.Minute) }),
		lists(nil, Cluster{}, list("a", "b", "c"), list("b", "c")),
		procs(),
		vary(same, func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", s.Now.Add(-time.Second) }),
	}
	return Sweep{"a blank board whose disk may be older", func(f func(State)) { product(blank(), dims, f) },
		[]Verb{Wait, Hold, Start, ArchiveData}, []Row{DiskOlder, FoundAgreed, PlanKnowsMeNot, Damaged}}
}
