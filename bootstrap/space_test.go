package bootstrap

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// database is a member's with a quota of 100 MiB, so that its sizes in MiB are percentages.
func database(board string, size, inUse int64) Database {
	return Database{Member: memberID(board), Size: size << 20, InUse: inUse << 20, Quota: 100 << 20, Revision: 50}
}

// sized gives a, b and c files of these sizes, with so much in use. A size of 0 is a member that does not answer.
func sized(inUse int64, sizes ...int64) func(*State) {
	return func(s *State) {
		s.Space.Database, s.Maintenance.DatabaseReports.AsOf, s.Maintenance.DatabaseReports.Databases =
			database("a", sizes[0], inUse), t0, nil
		for i, size := range sizes {
			if size > 0 {
				s.Maintenance.DatabaseReports.Databases =
					append(s.Maintenance.DatabaseReports.Databases, database("abc"[i:i+1], size, inUse))
			}
		}
	}
}

func inSequence(edits ...func(*State)) func(*State) {
	return func(s *State) {
		for _, edit := range edits {
			edit(s)
		}
	}
}

// pressed leads, with 75 % in use. Of that, 30 % came after revision 10, 16 % after 20, and 5 % after 30. The
// writes are slow.
func pressed() State {
	s := voter()
	s.Space.Database = database("a", 76, 75)
	s.Upkeep.Grown = 30 << 20
	s.Upkeep.Waypoints = []Waypoint{{10, 0, t0.Add(-time.Minute)}, {20, 14 << 20, t0.Add(-40 * time.Second)},
		{30, 25 << 20, t0.Add(-20 * time.Second)}}
	return s
}

// noSpace leads under an alarm of b, with all files at the quota.
func noSpace() State {
	s := voter()
	sized(99, 100, 100, 100)(&s)
	s.Etcd.Alarms, s.Maintenance.DatabaseReports.Alarmed = AlarmSpace, []string{memberID("b")}
	return s
}

// inRound is noSpace after the compaction, and after these boards were defragmented.
func inRound(boards ...string) func(*State) {
	return func(s *State) {
		s.Maintenance.Compacted, s.Maintenance.Round, s.Maintenance.Defragmented = 50, t0.Add(-time.Minute), map[string]Attempt{}
		for _, b := range boards {
			s.Maintenance.Defragmented[memberID(b)] = Attempt{Ended: t0.Add(-10 * time.Second)}
		}
	}
}

func signed(board string, sign SpaceSigns) func(*State) {
	return func(s *State) { s.peer(board).Space |= sign }
}

// counting leaves the database small, and gives the index these percentages of what 512 MiB hold.
func counting(keys, deleted, revisions, old int64) func(*State) {
	return func(s *State) {
		limit := LoadLimit(512 << 20)
		s.Self.Memory, s.Space.Database = 512<<20, database("a", 10, 10)
		s.Etcd.Load = Load{Keys: limit.Keys * keys / 100, DeletedKeys: limit.Keys * deleted / 100,
			Revisions: limit.Revisions * revisions / 100, OldRevisions: limit.Revisions * old / 100}
	}
}

func withHeadroom(s *State) { s.Space.Headroom = 64 << 20 }

func byHand(s *State) { s.Want.SpaceByOrder = true }

func spaceRows() []row {
	gone := func(s *State) { s.peer("c").Alive = false }
	loose, done := inSequence(sized(20, 95, 95, 0), gone), inRound("a", "b", "c")
	only := func(voters int) func(*State) {
		return func(s *State) { s.Cluster.Members = s.Cluster.Members[:voters] }
	}
	aged := func(seconds ...time.Duration) func(*State) {
		return func(s *State) {
			for i, age := range seconds {
				s.Upkeep.Waypoints[i].At = t0.Add(-age * time.Second)
			}
		}
	}
	using := func(mib int64) func(*State) { return func(s *State) { s.Space.InUse = mib << 20 } }
	oldHistory := func(s *State) {
		s.Space.Size, s.Maintenance.Compacted, s.Upkeep.Waypoints[2].At = 81<<20, 20, t0.Add(-agedHistory)
	}
	lacks := func(board string, long time.Duration) func(*State) {
		return func(s *State) { s.Upkeep.Unreported = map[string]time.Time{memberID(board): t0.Add(-long)} }
	}
	failed := func(ago time.Duration) func(*State) {
		return func(s *State) {
			s.Maintenance.Defragmented[memberID("b")] = Attempt{Ended: t0.Add(-ago), Failure: "no luck", Failures: 3}
		}
	}
	deleted := func(s *State) { s.Maintenance.Compacted = 49 }
	learns := func(s *State) {
		s.Etcd.Leader, s.Etcd.Learner, s.Space.Database = false, true, database("a", 95, 20)
	}
	return []row{
		{"space/tight", pressed, nil, Compact, "before revision 20"},
		{"space/tight keeps less as the pressure grows", pressed, using(86), Compact, "before revision 30"},
		{"space/tight slow writes", pressed, aged(30, 15, 5), Compact, "before revision 20"},
		{"space/tight spares recent history", pressed, aged(30, 14, 5), Compact, "before revision 10"},
		{"restart all history is recent", pressed, aged(14, 9, 4), Wait, "is running as a voter"},
		{"space/tight a burst after a quiet time", pressed, aged(90, 2, 1), Compact, "before revision 20"},
		{"space/tight no room for recent history", pressed, inSequence(aged(14, 9, 4), using(86)), Compact,
			"before revision 30"},
		{"restart with room", pressed, using(64), Wait, "is running as a voter"},
		{"space/tight fast writes begin sooner", pressed, inSequence(using(62), aged(9, 2, 0)), Compact, "before revision 10"},
		{"restart a quick compaction can wait", pressed, inSequence(using(62), aged(20, 16, 6)), Wait,
			"is running as a voter"},
		{"space/tight a slow compaction begins sooner", pressed, inSequence(using(62), aged(20, 16, 6),
			func(s *State) { s.Maintenance.CompactionTook = 10 * time.Second }), Compact, "before revision 10"},
		{"space/tight a burst costs no history that has room", pressed, inSequence(using(72), aged(0, 0, 0)), Compact,
			"before revision 10"},
		{"space/tight above the quota no waypoint is awaited", pressed,
			inSequence(using(100), func(s *State) { s.Maintenance.Compacted = 30 }), Compact, "before revision 50"},
		{"restart half of the quota is never compacted early", pressed, inSequence(using(49), aged(0, 0, 0)), Wait,
			"is running as a voter"},
		{"space/tight old revisions", pressed, counting(1, 0, 75, 70), Compact, "1400000 old revisions and the deleted"},
		{"space/tight deleted keys", pressed, counting(75, 30, 30, 20), Compact, "before revision 20"},
		{"space/tight a deletion at the bound", pressed, counting(100, 4, 40, 3), Compact, "before revision 50"},
		{"restart live keys are no history", pressed, counting(100, 2, 40, 2), Wait, "is running as a voter"},
		{"restart history of keys has room", pressed, counting(60, 50, 40, 30), Wait, "is running as a voter"},
		{"restart compacted already", pressed, func(s *State) { s.Maintenance.Compacted = 20 }, Wait, "is running as a voter"},
		{"space/tight drops old history while the boards warn", pressed, oldHistory, Compact, "before revision 30"},
		{"restart free pages within the headroom cost no history", pressed, inSequence(oldHistory, withHeadroom), Wait,
			"is running as a voter"},
		{"restart a follower leaves compactions to the leader", pressed, func(s *State) { s.Etcd.Leader = false }, Wait,
			"is running as a voter"},
		{"restart space is reclaimed by hand", pressed, byHand, Wait, "is running as a voter"},
		{"space/tight one task at a time", pressed,
			func(s *State) { s.Maintenance.Doing = MaintenanceTask{SpaceTight, "at work"} },
			Wait, "at work"},

		{"space/loose", voter, loose, Defragment, "defragmenting the database on b"},
		{"restart voters that can restart are not paused", voter, sized(20, 95, 95, 95), Wait, "as a voter"},
		{"space/loose a single voter", voter, inSequence(sized(20, 85), only(1)), Defragment,
			"defragmenting the database on a"},
		{"restart a file with headroom is worth no long pause", voter, inSequence(sized(20, 120), only(1), withHeadroom), Wait,
			"as a voter"},
		{"space/loose a short pause", voter, inSequence(sized(4, 85), only(1), withHeadroom), Defragment,
			"defragmenting the database on a"},
		{"space/loose the headroom runs out", voter, inSequence(sized(20, 132), only(1), withHeadroom), Defragment,
			"defragmenting the database on a"},
		{"space/loose beside a voter with headroom", voter, inSequence(loose, signed("b", signHeadroom)), Defragment,
			"defragmenting the database on a"},
		{"space/loose two voters", voter, inSequence(sized(20, 85, 85), only(2)), Defragment,
			"defragmenting the database on b"},
		{"restart a voter that is gone is waited for", voter, inSequence(loose, sized(20, 89, 89, 0)), Wait, ""},
		{"space/loose the leader hands over", voter, inSequence(loose, sized(20, 95, 20, 0)), Transfer, "leadership to b"},
		{"restart much data is not defragmented while it is served", voter, inSequence(loose, sized(40, 95, 95, 0)), Wait, ""},
		{"restart one defragmentation at a time", voter, inSequence(loose, signed("b", SignDefragmenting)), Wait, ""},
		{"space/loose not on a full disk", voter, inSequence(loose, signed("b", SignCramped)), Defragment,
			"defragmenting the database on a"},
		{"space/loose a learner", voter, learns, Defragment, "defragmenting the database on a"},
		{"restart a learner with space reclaimed by hand", voter, inSequence(learns, byHand), Wait, "as a learner"},
		{"space/loose a busy member", voter, func(s *State) {
			s.Etcd.Quorum, s.Upkeep.Defragmenting = QuorumUnknown,
				t0
		},
			Wait, "etcd is defragmenting"},
		{"restart/asked to defragment", withLock, func(s *State) { s.Restart, s.Upkeep.Due = RestartRequest{}, t0 },
			RestartEtcd, "defragmented at startup"},
		{"restart/asked not while another defragments", withLock, signed("b", SignDefragmenting), Wait,
			"b is defragmenting"},

		{"space/full", noSpace, nil, Compact, "all history before revision 50"},
		{"space/full on old reports", noSpace, func(s *State) { s.Maintenance.DatabaseReports.AsOf = t0.Add(-time.Minute) }, Wait,
			"Checking the database size on each member"},
		{"space/full followers first", noSpace, inRound(), Defragment, "defragmenting the database on b"},
		{"space/full the leader hands over", noSpace, inSequence(inRound("b", "c"), sized(99, 100, 70, 69)), Transfer,
			"leadership to c"},
		{"space/full no hand-over that would come back", noSpace, inSequence(inRound("b", "c"), sized(99, 100, 70, 70)),
			Defragment, "defragmenting the database on a"},
		{"space/full no hand-over for a tiny copy", noSpace, inSequence(inRound("b", "c"), sized(99, 100, 4, 4)),
			Defragment, "defragmenting the database on a"},
		{"space/full not while the leader's file is being sent", noSpace,
			inSequence(inRound("b", "c"), sized(99, 100, 5, 5), func(s *State) { s.progress("b").Snapshot = true }), Wait,
			"is sending its database to b"},
		{"space/full room", noSpace, inSequence(done, sized(99, 89, 89, 89)), ClearSpace, "is below the quota"},
		{"space/full a new leader goes on", noSpace, inSequence(inRound(), sized(5, 5, 5, 100)), Defragment,
			"defragmenting the database on c"},
		{"space/full waits for the last leader's task", noSpace, inSequence(inRound(), signed("c", SignDefragmenting)),
			Wait,
			"c is defragmenting"},
		{"space/full a voter that may be busy", noSpace, inSequence(inRound(), sized(99, 100, 100, 0), lacks("c", 0)), Wait,
			"c has not responded"},
		{"space/full a voter that never answers", noSpace,
			inSequence(inRound(), sized(99, 100, 100, 0), lacks("c", signDelay)), Defragment,
			"defragmenting the database on b"},
		{"space/full an archived voter is not waited for", noSpace, inSequence(inRound(), sized(99, 100, 100, 0),
			lacks("c", 0), func(s *State) { s.peer("c").Life, s.peer("c").Member = "new", "" }), Defragment,
			"defragmenting the database on b"},
		{"space/full a dead voter is not waited for", noSpace, inSequence(inRound(), sized(99, 100, 100, 0), lacks("c", 0),
			func(s *State) { s.progress("c").Active = false }), Defragment, "defragmenting the database on b"},
		{"space/full the alarm of a dead member costs no history", noSpace, sized(80, 85, 0, 85), ClearSpace, ""},
		{"space/full a raised quota costs no history", noSpace, sized(50, 50, 50, 50), ClearSpace, ""},
		{"space/full live data", noSpace, inRound("b"), Hold, "live data fills the quota: b uses"},
		{"space/full keys were deleted", noSpace, inSequence(done, deleted), Compact, ""},
		{"space/full keys keep expiring", noSpace, inSequence(done, deleted, func(s *State) {
			s.Maintenance.Defragmented[memberID("a")] = Attempt{Ended: t0.Add(-time.Second), Took: time.Second}
		}), Wait, "Keys were deleted"},
		{"space/full no free disk", noSpace, inSequence(inRound("a", "c"), sized(99, 5, 100, 5), signed("b", SignCramped)),
			Hold, "b has too little free disk"},
		{"space/full a failure", noSpace, inSequence(done, sized(99, 5, 100, 5), failed(0)), Wait, "b failed: no luck"},
		{"space/full a failure is retried", noSpace, inSequence(done, sized(99, 5, 100, 5), failed(5*time.Second)),
			Defragment, "defragmenting the database on b"},
		{"space/full reclaimed by hand", noSpace, byHand, Hold, "heal.space: order"},
		{"space/full reclaimed by hand, and the owner has made room", noSpace, inSequence(byHand, sized(80, 80, 80, 80)),
			ClearSpace,
			""},
		{"seat/add goes on while live data fills the quota", noSpace, inSequence(done, profiled(5), func(s *State) {
			s.Peers = append(s.Peers, with(peer("e", 5), func(p *Peer) { p.Role, p.Voters = "standby", 5 }))
		}), Add, ""},
	}
}

func TestNoRoomIsMadeBehindAFenceOrUnderCorrupt(t *testing.T) {
	for name, edit := range map[string]func(*State){
		"fence":    func(s *State) { s.Cluster.Fenced = true },
		"CORRUPT":  func(s *State) { s.Etcd.Alarms |= AlarmCorrupt },
		"shut out": func(s *State) { s.Etcd.ShutOut = true },
	} {
		for _, size := range []int64{5, 100} {
			s := noSpace()
			inSequence(sized(size, size, size, size), edit)(&s)
			if a := Decide(s); slices.Contains([]Verb{Compact, Defragment, ClearSpace}, a.Do) {
				t.Errorf("%s, at %d %%: %+v", name, size, a)
			}
		}
	}
}

// later folds the same facts in again after a while.
func (s State) later(d time.Duration, edits ...func(*State)) State {
	next := s
	next.Now = s.Now.Add(d)
	next.Cluster.AsOf = next.Now
	next.Peers = slices.Clone(s.Peers)
	inSequence(edits...)(&next)
	return Fold(s, next.Observation)
}

func TestDefragmentingMemberIsNeitherWedgedNorSilent(t *testing.T) {
	own := voter()
	own.Etcd.Quorum, own.Space.Defragmenting = QuorumUnknown, true
	own = own.later(0).later(30 * time.Minute)
	if a := Decide(own); a.Do != Wait || spaceSigns(own) != SignDefragmenting {
		t.Errorf("after half an hour: %+v, signs %b", a, spaceSigns(own))
	}
	if a := Decide(own.later(time.Second, func(s *State) { s.Space.Defragmenting = false })); a.Do != Wait {
		t.Errorf("just after it: %+v", a)
	}
	if a := Decide(own.later(defragmentLimit).later(wedgedAfter)); a.Do != Stop {
		t.Errorf("one that never ends: %+v", a)
	}

	for sign, want := range map[SpaceSigns]Verb{SignDefragmenting: Wait, 0: Remove} {
		leader := voter()
		leader.progress("b").Active, leader.peer("b").Space = false, sign
		if a := Decide(leader.later(0).later(30 * time.Minute)); a.Do != want {
			t.Errorf("a silent voter with the signs %b: %+v", sign, a)
		}
	}
}

func TestLooseFileRestartsItsMemberOnce(t *testing.T) {
	s := withLock()
	s.Restart, s.RestartLock.Until, s.Space.Database = RestartRequest{}, t0.Add(time.Hour), database("a", 85, 40)
	if s = s.later(0); !PendingRestart(s).Since.IsZero() {
		t.Error("it restarts at once")
	}
	for name, edit := range map[string]func(*State){"by hand": byHand,
		"without free disk":   func(s *State) { s.Space.DiskFree = 50 << 20 },
		"beside a dead voter": func(s *State) { s.peer("b").Alive = false },
	} {
		if !PendingRestart(s.later(fragmentedAfter, edit)).Since.IsZero() {
			t.Errorf("it restarts %s", name)
		}
	}
	s = s.later(fragmentedAfter)
	runs := s.Etcd
	if a := Decide(s); a.Do != RestartEtcd {
		t.Fatalf("%+v", a)
	}
	s = s.Note(Decide(s)).later(time.Second, func(s *State) { s.Etcd = Etcd{Proc: ProcStopped} })
	for _, want := range []bool{true, false} { // the first start fails
		a := Decide(s)
		if a.Do != Start || a.Defragment != want {
			t.Errorf("%+v, want a start with Defragment %v", a, want)
		}
		s = s.Note(a)
	}
	s = s.later(time.Second, func(s *State) { s.Etcd = runs }).later(30 * time.Minute)
	if !PendingRestart(s).Since.IsZero() || PendingRestart(s.later(time.Hour).later(fragmentedAfter)).Since.IsZero() {
		t.Error("want the next attempt after an hour")
	}
}

func TestSmallFileRestartsItsMemberSooner(t *testing.T) {
	s := voter()
	s.Space.Database, s.Upkeep.Restarted = database("a", 85, 20), t0
	due := func(after, looseFor time.Duration) bool {
		return !PendingRestart(s.later(after).later(looseFor)).Since.IsZero()
	}
	if due(4*time.Minute, recentHistory) || due(time.Hour, 11*time.Second) || !due(5*time.Minute, recentHistory) {
		t.Error("want a restart after a rest of five minutes, once the watches have passed the compaction")
	}
	if s.Cluster.Members = s.Cluster.Members[:1]; due(time.Hour, recentHistory) {
		t.Error("a single voter restarts as soon")
	}
}

// The leader or the owner has asked for the defragmentation, so neither NOSPACE nor `heal.space: order` holds it back.
func TestRefusedDefragmentationRestartsItsMember(t *testing.T) {
	alarm := func(s *State) { s.Etcd.Alarms = AlarmSpace }
	leading := func(s *State) {
		inSequence(alarm, inRound("b", "c"), sized(70, 100, 60, 60))(s)
		s.Maintenance.DatabaseReports.AsOf, s.Maintenance.DatabaseReports.Alarmed = s.Now, []string{memberID("a")}
		s.Maintenance.Defragmented[memberID("a")] = Attempt{Ended: s.Now, Failures: 1, Failure: "refused"}
	}
	for name, c := range map[string]struct {
		state    State
		edit     func(*State)
		restarts bool
	}{
		"under NOSPACE":            {withLock(), alarm, true},
		"the leader under NOSPACE": {voter(), leading, true},
		"by hand":                  {withLock(), byHand, true},
		"under CORRUPT":            {withLock(), func(s *State) { s.Etcd.Alarms = AlarmCorrupt }, false},
		"without free disk":        {withLock(), func(s *State) { s.Space.DiskFree = 50 << 20 }, false},
		"beside a dead voter":      {withLock(), func(s *State) { s.peer("b").Alive = false }, false},
		"just after an attempt":    {withLock(), func(s *State) { s.Upkeep.Restarted = t0 }, false},
	} {
		s := c.state
		s.Restart, s.RestartLock.Until = RestartRequest{}, t0.Add(time.Hour)
		s.Space = LocalSpace{Database: database("a", 100, 70), DefragmentAtStart: true}
		c.edit(&s)
		s = s.later(0)
		s.Now = s.Now.Add(restartNotice)
		c.edit(&s)
		if a := Decide(s.later(0)); (a.Row == RestartAsked && a.Do != Wait) != c.restarts {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestFailedHandOverDoesNotProlongNoSpace(t *testing.T) {
	left := inSequence(inRound("b", "c"), sized(99, 100, 20, 20), func(s *State) { s.Maintenance.DatabaseReports.AsOf = s.Now })
	s := noSpace()
	for range 2 { // the next alarm has its own attempts
		for _, want := range []Verb{Transfer, Transfer, Defragment} {
			s = s.later(handOverLimit/2, left)
			a := Decide(s)
			if a.Do != want {
				t.Fatalf("%+v, want %s", a, want)
			}
			s = s.Note(a)
		}
		s = s.later(time.Second, sized(20, 20, 20, 20))
	}
}

func TestClaimReplacesTheLockUnderNoSpace(t *testing.T) {
	denied := func(s *State) {
		s.RestartLock = RestartLock{}.After(TakeRestartLock, s.Now, time.Time{}, ErrNoRestartLock)
	}
	claimBy := func(id string) func(*State) {
		return func(s *State) { s.peer("b").Space, s.Self.ID = SignClaim, id }
	}
	start := follower()
	start.Etcd.Alarms = AlarmSpace
	claimed := start.later(0, denied)
	if spaceSigns(claimed) != SignClaim || Decide(claimed).Do != Wait {
		t.Errorf("at first: signs %b, %+v", spaceSigns(claimed), Decide(claimed))
	}
	if a := Decide(claimed.later(claimNotice)); a.Do != RestartAgent {
		t.Errorf("unopposed: %+v", a)
	}
	for name, c := range map[string]struct {
		state State
		stays bool
	}{
		"another claimed first":     {start.later(0, denied, claimBy("a")).later(claimNotice), false},
		"claims cross, a lower ID":  {claimed.later(claimNotice, claimBy("a")), true},
		"claims cross, a higher ID": {claimed.later(claimNotice, claimBy("z")), false},
		"a voter is down": {claimed.later(claimNotice, func(s *State) { s.peer("c").Healthy = false }),
			false},
		"the alarm has ended": {claimed.later(claimNotice, func(s *State) { s.Etcd.Alarms = 0 }), false},
		"CORRUPT stands too": {claimed.later(claimNotice, func(s *State) { s.Etcd.Alarms |= AlarmCorrupt }),
			false},
		"another board has the lock": {claimed.later(claimNotice, func(s *State) { s.RestartLock.Why = "" }), false},
	} {
		if a := Decide(c.state); a.Do == RestartAgent || c.state.Claimed.IsZero() == c.stays {
			t.Errorf("%s: claimed since %v, %+v", name, c.state.Claimed, a)
		}
	}
}

func TestMaintenanceBeginsANewRoundForEachAlarm(t *testing.T) {
	compacted := Maintenance{}.WithReports(DatabaseReports{Term: 4}).
		After(Action{Do: Compact, Row: SpaceFull, Revision: 7}, t0, t0, nil)
	alarmed := DatabaseReports{AsOf: t0, Databases: []Database{database("a", 100, 99)}, Alarmed: []string{"b"}}
	alarmed.Term = 4
	later, over, reelected, unknown := alarmed, alarmed, alarmed, alarmed
	reelected.Term, unknown.Term = 6, 0
	later.AsOf, over.Alarmed = t0.Add(time.Minute), nil
	for name, c := range map[string]struct {
		maintenance Maintenance
		goesOn      bool
	}{
		"the alarm stands":      {compacted.WithReports(alarmed), true},
		"it was not cleared":    {compacted.After(Action{Do: ClearSpace}, t0, t0, errors.New("timeout")), true},
		"it was cleared":        {compacted.After(Action{Do: ClearSpace}, t0, t0, nil), false},
		"the owner cleared it":  {compacted.WithReports(over), false},
		"another board has led": {compacted.WithReports(alarmed).WithReports(later), false},
		"another led briefly":   {compacted.WithReports(reelected), false},
		"the term is unknown":   {compacted.WithReports(unknown).WithReports(alarmed), true},
	} {
		if c.maintenance.Round.IsZero() == c.goesOn {
			t.Errorf("%s: %+v", name, c.maintenance)
		}
	}
}

func TestLeaderThatReturnsAsksForReportsAgain(t *testing.T) {
	leads := func(so bool) func(*State) { return func(s *State) { s.Etcd.Leader = so } }
	s := noSpace().later(0, inRound("b", "c"), sized(99, 100, 20, 20))
	if a := Decide(s); a.Do != Transfer {
		t.Fatalf("at first: %+v", a)
	}
	maintenance := s.Maintenance
	s = s.later(time.Second, leads(false)).later(time.Second, leads(true), func(s *State) { s.Maintenance = maintenance })
	if a, due := Decide(s), ReportsDue(s, false); a.Do != Wait || len(due) != 3 {
		t.Errorf("with the sizes from before the hand-over: %s, and reports due from %q", a.Do, due)
	}
}

func TestSpaceWarnings(t *testing.T) {
	alarmed := func(s *State) { s.Etcd.Alarms = AlarmSpace }
	low := func(s *State) { s.Space.Database = database("a", 80, 80) }
	for _, c := range []struct {
		edit       func(*State)
		long       time.Duration
		name, says string
	}{
		{func(s *State) { s.Space.Database = database("a", 79, 79) }, time.Hour, "", ""},
		{low, time.Second, "", ""},
		{low, lowAfter, "space", "raise etcd.quota with `agent profile set etcd.quota=SIZE`"},
		{inSequence(low, withHeadroom), lowAfter, "space", "raise etcd.quota"},
		{inSequence(sized(120, 120), withHeadroom), lowAfter, "space", "all writes if live data fills the quota"},
		{inSequence(low, byHand), lowAfter, "space", "all writes at 100%"},
		{inSequence(sized(79, 120), withHeadroom), time.Hour, "", ""},
		{inSequence(sized(20, 132), withHeadroom), lowAfter, "space", "raise etcd.quota"},
		{signed("b", SignLow), 0, "space", "delete keys"},
		{inSequence(signed("b", SignLow), func(s *State) { s.peer("b").Alive = false }), 0, "", ""},
		{signed("b", SignLow|SignCramped), 0, "space", "disk space on b"},
		{inSequence(signed("b", SignLow), byHand), 0, "space", "defrag --cluster"},
		{alarmed, 0, "alarm/space", "frees up space"},
		{inSequence(alarmed, signed("b", SignLow|SignFilled)), 0, "alarm/space",
			"fill the quota, so you probably need to act: compaction will not help unless keys were deleted " +
				"since the last defragmentation; raise etcd.quota"},
		{inSequence(alarmed, byHand), 0, "alarm/space", "defrag --cluster"},
	} {
		got := spaceAlarm(voter().later(0, c.edit).later(c.long))
		text := inWords(got)
		if len(got) != min(len(c.name), 1) || len(got) > 0 && got[0].ID != c.name || !strings.Contains(text,
			c.says) ||
			strings.Contains(text, "disarm") {
			t.Errorf("%v, want %s with %v", got, c.name, c.says)
		}
	}
}

func TestLooseFileRestartsItsMemberBesideAnAbsentVoterOfFive(t *testing.T) {
	off := func(board string) func(*State) {
		return func(s *State) { s.peer(board).Alive, s.peer(board).Restarts = false, true }
	}
	follows := func(s *State) { s.Etcd.Leader, s.Etcd.Progress = false, nil }
	for name, c := range map[string]struct {
		edit func(*State)
		want Verb
	}{
		"a follower":         {follows, RestartEtcd},
		"the leader":         {inSequence(), Transfer},
		"two are off":        {inSequence(follows, off("d")), ReleaseRestartLock},
		"another is unwell":  {inSequence(follows, func(s *State) { s.peer("d").Healthy = false }), Wait},
		"for another reason": {inSequence(follows, func(s *State) { s.Restart = follower().Restart }), Wait},
	} {
		s := five()
		s.RestartLock.Until, s.Space.Database = t0.Add(time.Hour), database("a", 85, 20)
		inSequence(off("e"), c.edit)(&s)
		if a := Decide(s.later(0).later(recentHistory).later(restartNotice)); a.Do != c.want {
			t.Errorf("%s: %+v, want %s", name, a, c.want)
		}
	}
}

func TestKeysAndRevisionsGrowLikeBytes(t *testing.T) {
	s := voter().later(0, counting(10, 0, 10, 0))
	before := s.Upkeep.Grown
	s = s.later(time.Second, counting(20, 0, 35, 20), func(s *State) { s.Space.Revision++ })
	if grown, points := s.Upkeep.Grown-before, len(s.Upkeep.Waypoints); grown != 25<<20 || points != 2 {
		t.Errorf("a quarter of the revisions counts as %s, with %d waypoints", mebibytes(grown), points)
	}
}

func TestFirstCountAfterAStartIsNoBurst(t *testing.T) {
	s := voter().later(0, counting(0, 0, 0, 0), sized(55, 56))
	s = s.later(time.Second, counting(40, 0, 15, 1), sized(55, 56), func(s *State) { s.Space.Revision++ })
	if revision := compactable(s); revision > 0 {
		t.Errorf("with 55 %% in use and one write, history is compacted to revision %d", revision)
	}
}
