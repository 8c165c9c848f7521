package bootstrap

import (
	"slices"
	"time"
)

// forks is a member beside others whose logs may belong to another history.
func forks() Sweep {
	var own, answers []edit
	positions := []LogPosition{in(0, 10), in(0, 300), in(5, 110), in(9, 310), in(12, 500)}
	for _, m := range positions {
		own = append(own, func(s *State) { s.Disk.Log, s.Disk.History = m, History{Last: m, Commit: m} })
		answers = append(answers, witnessed(logAt("b", m)))
		for _, other := range positions {
			answers = append(answers, witnessed(logAt("b", m), logAt("c", other)))
		}
	}
	dims := []dim{
		vary(own...), vary(answers...),
		vary(same, func(s *State) { s.Ledger = Ledger{} }),
		vary(same, func(s *State) { s.Disk.Watched = true }, refusedLeader(time.Second), refusedLeader(time.Minute)),
		vary(same, func(s *State) { s.Inquiring = t0.Add(-time.Minute) }),
		vary(same, func(s *State) { s.Want.WitnessRequired = true }),
		vary(same, func(s *State) { s.Peers = slices.Clone(s.Peers); s.peer("b").Healthy = true }),
		lists(nil, Cluster{}, list("a", "b", "c")),
		vary(same, func(s *State) { s.Etcd.Proc, s.Etcd.Quorum = ProcRunning, QuorumLost }),
	}
	return Sweep{"a member beside another history", func(f func(State)) { product(returning(), dims, f) },
		[]Verb{Wait, Hold, Start, ArchiveData, Stop}, []Row{Forked, Restart}}
}

// newerFormats is a member with a file, or beside gossip metadata, of a newer version.
func newerFormats() Sweep {
	dims := []dim{
		vary(func(s *State) { s.Self.Newer = "board.json: written by a newer version" },
			func(s *State) { s.Peers = slices.Clone(s.Peers); s.peer("c").Format = metadataFormat + 1 }),
		lists(nil, Cluster{}, list("a", "b", "c"), list("b", "c")),
		procs(),
	}
	return Sweep{"a member beside a newer format", func(f func(State)) { product(stopped(), dims, f) },
		[]Verb{Hold}, []Row{NewerVersion}}
}
