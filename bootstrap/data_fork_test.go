package bootstrap

import (
	"slices"
	"testing"
	"time"
)

// logAt is the answer of a board whose log ends with a committed entry.
func logAt(board string, m LogPosition) WitnessAnswer {
	r := remembers(board, LogPosition{})
	r.At, r.History = t0, &History{Cluster: planID(), Member: memberID(board), Last: m, Commit: m}
	return r
}

// returning is board a, which has just started with committed entries up to 300. Meanwhile b and c went on from entry
// 10, in era 5.
func returning() State {
	s := doubting()
	s.Disk.Log, s.Disk.History = in(0, 300), History{Last: in(0, 300), Commit: in(0, 300)}
	s.Ledger.Branches = tree().Branches
	s.WitnessAnswers = []WitnessAnswer{logAt("b", in(5, 110)), logAt("c", in(5, 110)), {Board: "d"}}
	return s
}

func theyServe(s *State) {
	s.peer("b").Healthy, s.peer("c").Healthy, s.Cluster = true, true, list("a", "b", "c")
}

func refusedLeader(ago time.Duration) func(*State) {
	return func(s *State) {
		s.Disk.Watched, s.Etcd.Fault, s.Etcd.Ended = true, FaultUnverified, t0.Add(-ago)
	}
}

func forkRows() []row {
	missedNothing := func(s *State) { s.Disk.History.Commit = in(0, 10) }
	leaderless := func(s *State) { s.Etcd = Etcd{Proc: ProcRunning, Quorum: QuorumLost, PeerURL: s.Self.PeerURL} }
	lagBehindB := func(s *State) {
		s.WitnessAnswers[0], s.WitnessAnswers[1] = logAt("b", in(0, 310)), logAt("c", in(0, 300))
	}
	unsureOnB := func(s *State) {
		s.WitnessAnswers[0], s.WitnessAnswers[1] = logAt("b", in(0, 300)), logAt("c", in(0, 300))
		b := s.WitnessAnswers[0].History
		b.Last, b.Unsure = in(0, 301), in(0, 301)
	}
	required := func(s *State) {
		s.Want.WitnessRequired, s.Inquiring = true, t0.Add(-time.Hour)
		s.WitnessAnswers = []WitnessAnswer{remembers("b", LogPosition{5, 200}, memberID("a")),
			remembers("d", LogPosition{5, 200})}
		s.peer("c").Alive = false
	}
	return []row{
		{"forked the other side has a quorum", returning, theyServe, ArchiveData, "not found on b"},
		{"forked nobody has a quorum", returning, nil, Hold, "up to term/index 2/300"},
		{"forked one against one", returning, func(s *State) { s.peer("c").Alive = false }, Hold, "not found on b"},
		{"restart on request forked data goes", returning, func(s *State) { s.Request = RequestYield }, ArchiveData,
			"as requested"},
		{"forked its etcd runs without a leader", returning, leaderless, Stop, "up to term/index 2/300"},
		{"forked a board that has not answered shows it in its metadata", returning, both(theyServe, func(s *State) {
			s.WitnessAnswers, s.peer("b").Log = nil, in(5, 110)
		}), ArchiveData, "not found on b"},
		{"forked nobody knows where the leader's era began", returning,
			both(both(theyServe, refusedLeader(unverifiedFor)), func(s *State) { s.Ledger = Ledger{} }), ArchiveData, ""},
		{"restart the majority side of a fork starts", returning, func(s *State) {
			s.WitnessAnswers[1] = logAt("c", in(0, 290))
		}, Start, "is using the data on its disk"},
		{"restart uncommitted entries beyond the branch are no fork", returning, both(theyServe, missedNothing), Start, ""},
		{"restart what is remembered from before a fork does not count", returning, func(s *State) {
			s.Disk.Log, s.Disk.History = in(5, 110), History{Last: in(5, 110), Commit: in(5, 110)}
			s.WitnessAnswers[0].MemberHosts[0].Log = in(0, 300)
			s.WitnessAnswers[1].MemberHosts[0].Log = in(9, 310)
		}, Start, "is using the data on its disk"},
		{"restart after an unverified leader it asks again", returning,
			both(both(theyServe, missedNothing), refusedLeader(0)), Wait, "Checking that the other members have all"},
		{"restart and follows once it is verified", returning,
			both(both(theyServe, missedNothing), refusedLeader(time.Second)), Start, ""},
		{"restart at once if the era's first election has failed", returning, both(refusedLeader(time.Second),
			func(s *State) {
				s.Disk.Log, s.WitnessAnswers[0], s.WitnessAnswers[1] = in(5, 300), logAt("b", in(0, 300)), logAt("c", in(0, 300))
			}), Start, "is using the data on its disk"},
		{"restart a majority that lags lets the holder lead", returning, lagBehindB, Wait, "b has writes"},
		{"restart also for writes that may not be committed", returning, unsureOnB, Wait, "up to term/index 2/301"},
		{"restart but not if their holder cannot start", returning, both(unsureOnB, func(s *State) {
			s.peer("b").Role, s.peer("b").State = "none", DiskReadOnly
		}), Start, ""},
		{"restart or if a later leader has overtaken them", returning, both(unsureOnB, func(s *State) {
			s.Disk.Log.Term, s.Disk.History.Last.Term = 3, 3
		}), Start, ""},
		{"restart but one of it starts", returning,
			both(lagBehindB, func(s *State) { s.WitnessAnswers[1] = logAt("c", in(0, 310)) }),
			Start, ""},
		{"restart log positions of working members differ only by their age", returning, both(lagBehindB, func(s *State) {
			s.peer("b").Healthy, s.peer("c").Healthy = true, true
		}), Start, ""},
		{"restart a member that holds is not waited for", returning, both(lagBehindB, func(s *State) {
			s.peer("c").Role, s.peer("c").State = "none", DiskOlder
		}), Start, ""},
		{"restart the holder has a minute to lead", returning, both(lagBehindB, func(s *State) {
			s.Inquiring, s.peer("b").Since = t0.Add(-witnessWait), t0.Add(-witnessWait)
		}), Start, ""},
		{"restart the holder has no time limit where a witness is required", returning, both(lagBehindB, func(s *State) {
			s.Want.WitnessRequired, s.Inquiring, s.peer("b").Since = true, t0.Add(-time.Hour), t0.Add(-time.Hour)
		}), Wait, "b has writes"},
		{"restart a required witness is waited for", doubting, required, Hold, "whether this board's disk is outdated"},
		{"restart a voter that lags as much does not replace a required witness", doubting, both(required, func(s *State) {
			s.WitnessAnswers = []WitnessAnswer{remembers("b", s.Disk.Log)}
		}), Hold, "whether this board's disk is outdated"},
		{"restart a quorum is as good as a required witness", doubting,
			both(required, func(s *State) { s.Cluster = list("a", "b", "c") }), Start, ""},
	}
}

func TestErasOfAStart(t *testing.T) {
	agree := func(s *State) {
		s.WitnessAnswers[0], s.WitnessAnswers[1] = logAt("b", in(0, 300)), logAt("c", in(0, 300))
	}
	for _, tt := range []struct {
		name   string
		change func(*State)
		want   Eras
	}{
		{"all voters have answered", agree, Eras{Trusted: []uint64{0}}},
		{"a voter is silent", both(agree, func(s *State) { s.WitnessAnswers = s.WitnessAnswers[1:] }), Eras{[]uint64{0}, true}},
		{"a voter's board has another disk", both(agree, func(s *State) { s.WitnessAnswers[0].History = &History{} }),
			Eras{[]uint64{0}, true}},
		{"this agent has run the member", func(s *State) { s.WitnessAnswers, s.Disk.Watched = nil, true },
			Eras{Trusted: []uint64{0}}},
		{"it was elected in an era that another leader may have begun", both(refusedLeader(time.Minute),
			func(s *State) { s.WitnessAnswers, s.Disk.Log = nil, in(5, 300) }), Eras{[]uint64{0}, true}},
		{"it has refused to follow, and kept its term", both(refusedLeader(time.Minute),
			func(s *State) { s.WitnessAnswers = nil }), Eras{Trusted: []uint64{0}}},
		{"a quorum runs without it", both(theyServe, func(s *State) { s.WitnessAnswers = nil }), Eras{Trusted: []uint64{0}}},
		{"it lags alone", func(s *State) {
			s.WitnessAnswers[0], s.WitnessAnswers[1] = logAt("b", in(0, 310)), logAt("c", in(0, 310))
		},
			Eras{Trusted: []uint64{0}}},
		{"a majority lacks committed entries", both(agree, func(s *State) { s.WitnessAnswers[0] = logAt("b", in(0, 310)) }),
			Eras{[]uint64{0}, true}},
		{"only eras that continue this log are trusted", both(theyServe, func(s *State) {
			s.WitnessAnswers[1] = logAt("c", in(9, 310))
		}), Eras{Trusted: []uint64{0, 9}}},
	} {
		s := returning()
		tt.change(&s)
		if got := erasOf(s); got.Skip != tt.want.Skip || !slices.Equal(got.Trusted, tt.want.Trusted) {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

// TestALongerLogAcrossAForkPrunesNothing: the archive may hold the only copy of the lost writes.
func TestALongerLogAcrossAForkPrunesNothing(t *testing.T) {
	lineage := tree()
	for _, tt := range []struct {
		commit    LogPosition
		lineage   *Lineage
		redundant bool
	}{{in(0, 10), &lineage, true}, {in(0, 300), &lineage, false}, {in(0, 10), nil, false}} {
		c := Copy{Cause: Removed, Cluster: planID(), Log: tt.commit, Commit: tt.commit}
		if got := c.Redundant(Holding{planID(), in(5, 9000), tt.lineage}); got != tt.redundant {
			t.Errorf("up to %v, lineage known %v: redundant %v", tt.commit, tt.lineage != nil, got)
		}
	}
}

// TestUnsureWritesArePreserved: b and c went on from entry 10 without witnesses, and a's log is longer.
func TestUnsureWritesArePreserved(t *testing.T) {
	for _, tt := range []struct {
		name           string
		commit, unsure LogPosition
		leader         LogPosition
		want           bool
	}{
		{"a write beyond the branch", in(0, 10), in(0, 11), in(5, 110), true},
		{"no write beyond the branch", in(0, 10), LogPosition{}, in(5, 110), false},
		{"the branch has the write", in(0, 9), in(0, 10), in(5, 110), false},
		{"a leader of the same era has all that was acknowledged", in(0, 10), in(0, 11), in(0, 400), false},
	} {
		s := returning()
		theyServe(&s)
		s.WitnessAnswers[0], s.WitnessAnswers[1] = logAt("b", tt.leader), logAt("c", tt.leader)
		s.Disk.History.Commit, s.Disk.History.Unsure = tt.commit, tt.unsure
		s.Etcd.Proc, s.peer("b").Log = ProcStopped, tt.leader
		if got := dropsUnsureWrites(s); got != tt.want {
			t.Errorf("%s: preserved %v", tt.name, got)
		}
		c := Copy{Cause: Removed, Cluster: planID(), Log: in(0, 11), Commit: tt.commit, Unsure: tt.unsure}
		if x, suspect := Suspect(s, c); suspect != tt.want || x.Unsure != tt.want {
			t.Errorf("%s: suspect %v, %+v", tt.name, suspect, x)
		}
		if c.Redundant(Held(s)) == tt.want {
			t.Errorf("%s: the archive entry may be pruned: %v", tt.name, tt.want)
		}
	}
}
