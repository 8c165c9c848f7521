package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// sums gives boards a, b, c … these hashes at one revision; 0 stands for no answer.
func sums(of ...uint32) []Hash {
	var hashes []Hash
	for i, sum := range of {
		if sum != 0 {
			hashes = append(hashes, Hash{Member: memberID(string(rune('a' + i))), Revision: 9, Compacted: 5, Sum: sum})
		}
	}
	return hashes
}

// comparing is the leader a, one second after the CORRUPT alarm for b. All members had the same hash just now.
func comparing() State {
	s := voter()
	s.Etcd.Alarms, s.Etcd.AlarmOf, s.Etcd.LedBy = AlarmCorrupt, memberID("b"), memberID("a")
	s.Alarmed = t0.Add(-time.Second)
	s.Comparison = Comparison{AsOf: t0, Members: s.Cluster.Members, Present: sums(1, 1, 1)}
	return s
}

func hashed(of ...uint32) edit     { return func(s *State) { s.Comparison.Present = sums(of...) } }
func hashedOnce(of ...uint32) edit { return func(s *State) { s.Comparison.Past = sums(of...) } }
func raftHears(on ...string) edit {
	return func(s *State) {
		s.Etcd.Progress = nil
		for _, m := range s.Cluster.Members {
			s.Etcd.Progress = append(s.Etcd.Progress, Progress{Member: m.ID, Active: slices.Contains(on, m.Name)})
		}
	}
}

func ledByB(s *State)      { s.Etcd.Leader, s.Etcd.LedBy, s.Etcd.Progress = false, memberID("b"), nil }
func longAlarmed(s *State) { s.Alarmed = t0.Add(-time.Minute) }
func endedAgo(d time.Duration) edit {
	return func(s *State) { s.Etcd = Etcd{Proc: ProcStopped, Ended: t0.Add(-d)} }
}

// withLearnerD lists board d as a learner, with this hash.
func withLearnerD(sum uint32) edit {
	return func(s *State) {
		s.Cluster.Members = append(slices.Clone(s.Cluster.Members), Member{ID: "99", Name: "d", Learner: true})
		s.Comparison.Members = s.Cluster.Members
		s.Etcd.Progress = append(slices.Clone(s.Etcd.Progress), Progress{Member: "99", Active: true, InSync: true})
		if sum != 0 {
			s.Comparison.Present = append(slices.Clone(s.Comparison.Present), Hash{"99", 9, 5, sum})
		}
	}
}

func corruptRows() []row {
	noQuorum := func(s *State) { s.Cluster = Cluster{} }
	diverged := func(s *State) { s.Etcd.Proc, s.Etcd.Fault, s.Etcd.LastWords = ProcBackoff, FaultDiverged, "its words" }
	return []row{
		{"corrupt nothing is read yet", comparing, func(s *State) { s.Comparison = Comparison{} }, Wait,
			"Comparing the members"},
		{"corrupt hashes from before the alarm", comparing, func(s *State) { s.Comparison.AsOf = t0.Add(-time.Minute) },
			Wait, "Comparing the members"},
		{"corrupt hashes of another member list", comparing, func(s *State) { s.Cluster = list("a", "b") }, Wait,
			"Comparing the members"},
		{"corrupt all agree", comparing, nil, ClearCorrupt, "a, b, c: hash 1 at revision 9"},
		{"corrupt the alarm outlives its member", comparing, func(s *State) { s.Etcd.AlarmOf = "77" }, ClearCorrupt,
			"for member 77"},
		{"corrupt only the leader clears", comparing, ledByB, Wait, "the leader will clear"},
		{"corrupt the odd one still serves", comparing, hashed(1, 1, 2), Wait, "on c stops"},
		{"corrupt the odd one has archived its data before raft misses it", comparing, edits(hashed(1, 1, 2),
			func(s *State) { s.peer("c").Life, s.peer("c").Member = "new", "" }), ClearCorrupt,
			"A majority of the voters have the same data"},
		{"corrupt the odd one does not stop", comparing, edits(hashed(1, 1, 2), longAlarmed), Hold, "on c stops"},
		{"corrupt the odd one has stopped", comparing, edits(hashed(1, 1, 2), raftHears("a", "b")), ClearCorrupt,
			"c: hash 2"},
		{"corrupt a voter serves and gives no hash", comparing, hashed(1, 1, 0), Wait, "on c stops"},
		{"corrupt a voter is off, and the others agree", comparing, edits(hashed(1, 1, 0), raftHears("a", "b")),
			ClearCorrupt, "no response"},
		{"corrupt raft has not reported", comparing, edits(hashed(1, 1, 0), func(s *State) { s.Etcd.Progress = nil }),
			Wait, "on c stops"},
		{"corrupt a voter is off, and the others differ", comparing, edits(hashed(1, 2, 0), raftHears("a", "b")), Wait,
			"no majority"},
		{"corrupt all differ", comparing, edits(hashed(1, 2, 3), longAlarmed), Hold, "no majority"},
		{"corrupt a learner is no majority", comparing, edits(hashed(1, 2, 0), withLearnerD(2)), Wait, "no majority"},
		{"corrupt an odd learner", comparing, withLearnerD(2), Wait, "on d stops"},
		{"corrupt a learner that has no data yet", comparing, withLearnerD(0), ClearCorrupt, "no response"},
		{"corrupt the alarm names another, and the leader is odd", comparing, hashed(2, 1, 1), Stop, "a: hash 2"},
		{"corrupt another revision proves nothing", comparing,
			edits(hashed(2, 1, 1), func(s *State) { s.Comparison.Present[0].Revision++ }), Wait, "on a stops"},
		{"corrupt another compaction proves nothing", comparing,
			edits(hashed(2, 1, 1), func(s *State) { s.Comparison.Present[0].Compacted++ }), Wait, "on a stops"},
		{"corrupt odd in revisions that are compacted", comparing, hashedOnce(2, 1, 1), Stop, "a: hash 2"},
		{"corrupt the present outranks the past", comparing, edits(hashed(1, 1, 2), hashedOnce(2, 1, 1)), Wait,
			"c: hash 2"},
		{"corrupt no majority on the past", comparing, edits(hashedOnce(2, 1, 0), ledByB), RestartEtcd,
			"to discard the outdated hash"},
		{"corrupt the leader waits for that restart", comparing, hashedOnce(2, 1, 0), Wait, "on b stops"},
		{"corrupt stopped, and the others have a quorum", comparing, edits(hashed(2, 1, 1), endedAgo(time.Second)),
			ArchiveData, "majority"},
		{"corrupt stopped, and the quorum is asked", comparing, edits(hashed(2, 1, 1), endedAgo(0)), Wait,
			"Within a minute, Muster will"},
		{"corrupt stopped, and no quorum answers", comparing, edits(hashed(2, 1, 1), endedAgo(time.Minute), noQuorum),
			Hold, "majority"},
		{"restart an old comparison keeps nothing stopped", comparing, edits(hashed(2, 1, 1), endedAgo(time.Minute),
			func(s *State) { s.Comparison.AsOf = t0.Add(-time.Hour) }), Start, "is using the data on its disk"},
		{"corrupt found at the start", voter, edits(endedAgo(time.Second), diverged), ArchiveData, "its words"},
		{"corrupt found at the start, and no quorum answers", voter, edits(endedAgo(time.Minute), diverged, noQuorum),
			Hold, "its words"},
	}
}

func TestCountHashes(t *testing.T) {
	var five []Member
	for _, id := range []string{"a", "b", "c", "d", "e"} {
		five = append(five, Member{ID: id})
	}
	for _, tt := range []struct {
		sums       string // of a to e; a dash is no answer
		agree, odd string
		differ     bool
	}{
		{"11111", "abcde", "", false},
		{"12131", "ace", "bd", true},
		{"22111", "cde", "ab", true},
		{"111-2", "abc", "e", true},
		{"112--", "", "", true},
		{"11---", "", "", false},
		{"11223", "", "", true},
	} {
		var hashes []Hash
		for i, sum := range tt.sums {
			if sum != '-' {
				hashes = append(hashes, Hash{Member: five[i].ID, Revision: 9, Sum: uint32(sum)})
			}
		}
		got := CountHashes(hashes, five)
		if strings.Join(got.Agree, "") != tt.agree || strings.Join(got.Odd, "") != tt.odd || got.Differ != tt.differ {
			t.Errorf("%s: %+v", tt.sums, got)
		}
	}
}

// After two boards have swapped addresses, the list has another member where this one listens.
func TestNoDatabaseVotesTwice(t *testing.T) {
	s := comparing()
	s.Etcd.PeerURL = s.Cluster.Members[1].PeerURL
	if asked := ToCompare(s); asked[0].PeerURL != s.Etcd.PeerURL || asked[1].PeerURL != "" {
		t.Errorf("asks %+v", asked)
	}
	if asked := ToCompare(voter()); asked != nil {
		t.Errorf("without an alarm it asks %+v", asked)
	}
}

func TestOddDataIsNeverPruned(t *testing.T) {
	s := comparing()
	edits(hashed(2, 1, 1), endedAgo(time.Second))(&s)
	s.Disk.Log = LogPosition{3, 100}
	if a := Decide(s); a.Do != ArchiveData || CopyOf(s, a).Redundant(Holding{Cluster: planID(), Log: LogPosition{9, 900}}) {
		t.Errorf("%+v archives %+v", a, CopyOf(s, a))
	}
}

// corruptions is a member under the CORRUPT alarm, with all combinations of three members' hashes.
func corruptions() Sweep {
	var present []edit
	for n := range uint32(27) {
		present = append(present, hashed(n%3, n/3%3, n/9))
	}
	dims := []dim{
		vary(present...),
		vary(same, hashedOnce(2, 1, 1), hashedOnce(1, 2, 1), hashedOnce(1, 2, 0)),
		vary(same, raftHears("a", "b"), raftHears("a", "c"), ledByB, func(s *State) { s.Etcd.Progress = nil }),
		vary(same, withLearnerD(1), withLearnerD(2)),
		vary(same, longAlarmed, func(s *State) { s.Comparison.AsOf = t0.Add(-time.Minute) },
			func(s *State) { s.Comparison.AsOf = t0.Add(-time.Hour) }),
		vary(same, endedAgo(0), endedAgo(time.Minute)),
		vary(same, func(s *State) { s.Cluster = Cluster{} }),
	}
	return Sweep{"a member under the CORRUPT alarm", func(f func(State)) { product(comparing(), dims, f) },
		[]Verb{Wait, Hold, Stop, ArchiveData, RestartEtcd, ClearCorrupt}, []Row{Corrupt}}
}

func TestNoSeatIsForetoldUnderTheAlarm(t *testing.T) {
	s := comparing()
	s.Unseen = map[string]time.Time{memberID("c"): t0.Add(-time.Hour)}
	if len(Forecast(s).Next) == 0 {
		t.Fatal("without the warning, the standby must be foretold a seat")
	}
	if s.Warnings = warnings(s); len(Forecast(s).Next) > 0 {
		t.Errorf("foretold: %+v", Forecast(s).Next)
	}
}
