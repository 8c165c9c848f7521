package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// The hint does not depend on who found the damage, and asks to switch voters on only if one is off.
func TestDamagedDataWithoutAQuorum(t *testing.T) {
	const switchOn, mostDamaged = "power on the other voters", "if half or more of the voters"
	finders := map[string]edit{
		"the agent": func(s *State) { s.Disk.State = DiskDamaged },
		"etcd": func(s *State) {
			s.Etcd = Etcd{Proc: ProcBackoff, Fault: FaultDamaged, Crashes: 3, RetryAt: t0.Add(time.Second)}
		},
	}
	for finder, find := range finders {
		for _, c := range []struct {
			name      string
			edit      edit
			want, not string
		}{
			{"all voters are on", func(*State) {}, mostDamaged, switchOn},
			{"one is on with another disk", replaced("b"), mostDamaged, switchOn},
			{"one is off", func(s *State) { s.peer("b").Alive = false }, switchOn, mostDamaged},
			{"one was never seen", func(s *State) { s.Peers = s.Peers[1:] }, switchOn, mostDamaged},
			{"the members are unknown", func(s *State) { s.Disk.Members, s.Plan = nil, nil }, switchOn, "only voter"},
			{"the only voter", func(s *State) { s.Disk.Members = s.Disk.Members[:1] }, "--from SNAPSHOT", switchOn},
		} {
			s := stopped()
			find(&s)
			c.edit(&s)
			a := Decide(s)
			if a.Do != Hold && a.Do != Wait || !strings.Contains(a.Hint.String(), c.want) || strings.Contains(a.Hint.String(), c.not) {
				t.Errorf("found by %s, %s: %s, hint %q", finder, c.name, a.Do, a.Hint.String())
			}
		}
	}
}

// A quorum of the others usually answers right after the first crash, and the board then heals by itself.
func TestFirstCrashOnDamagedDataAsksForNothing(t *testing.T) {
	s := stopped()
	s.Etcd = Etcd{Proc: ProcBackoff, Fault: FaultDamaged, Crashes: 1, Ended: t0}
	if a := Decide(s); strings.Contains(a.Hint.String(), "agent yield") {
		t.Errorf("hint %q", a.Hint.String())
	}
}

// Boards with damaged data do not send the owner to each other.
func TestRecoveryFromDamagedDataIsRefusedWithAWayOn(t *testing.T) {
	s := stopped()
	s.Disk.State = DiskDamaged
	s.peer("b").State = Damaged
	if got := recoverProblem(s).Text(); !strings.Contains(got, "run `agent recover --check` on c ") {
		t.Errorf("beside whole data: %s", got)
	}
	s.peer("c").State = Damaged
	if got := recoverProblem(s).Text(); !strings.Contains(got, "run `agent yield` on those boards") {
		t.Errorf("beside damaged data: %s", got)
	}
}

func TestVotersThatAreOnAreNotAskedFor(t *testing.T) {
	const switchOn, wayOn = "power on the other voters", "if half or more of the voters"
	founder := func() State {
		s := blank()
		s.Disk.Watched, s.Here = true, t0.Add(-time.Hour)
		return s
	}
	for name, c := range map[string]struct {
		board  func() State
		change edit
		want   string
	}{
		"older":     {doubting, witnessed(remembers("b", LogPosition{5, 500})), wayOn},
		"gone":      {founder, func(s *State) { s.Disk.Born = true }, wayOn},
		"forked":    {returning, func(*State) {}, "which of the diverged histories to keep"},
		"odd":       {stopped, func(s *State) { s.Etcd.Proc, s.Etcd.Fault = ProcBackoff, FaultDiverged }, "doctor"},
		"overtaken": {stopped, func(s *State) { s.Disk.Overtaken = true }, "power the cloned board on"},
		"another life's founding": {founder, func(s *State) {
			s.Self.Life, s.Disk.Intent = "a2", Intent{Do: IntentFound, Plan: s.Plan.Digest()}
		}, "agent doctor"},
	} {
		s := c.board()
		c.change(&s)
		if a := Decide(s); a.Do != Hold || strings.Contains(a.Hint.String(), switchOn) || !strings.Contains(a.Hint.String(), c.want) {
			t.Errorf("%s, all are on: %s, hint %q", name, a.Do, a.Hint.String())
		}
		s.peer("c").Alive = false
		if a := Decide(s); a.Do != Hold || !strings.Contains(a.Hint.String(), switchOn) || strings.Contains(a.Hint.String(), wayOn) {
			t.Errorf("%s, one is off: %s, hint %q", name, a.Do, a.Hint.String())
		}
	}
}

func TestLogPositions(t *testing.T) {
	for _, row := range []struct {
		name string
		edit func(*State)
		want string
	}{
		{"each side", func(*State) {}, "this board 5/900, b 5/960, c 6/40"},
		{"not known", func(s *State) { s.Disk.Log, s.peer("c").Log = LogPosition{}, LogPosition{} },
			"this board unknown, b 5/960, c unknown"},
		{"one is off", func(s *State) { s.peer("b").Alive = false }, "this board 5/900, c 6/40"},
		{"one is of another cluster", func(s *State) { s.peer("b").Cluster = "77" }, "this board 5/900, c 6/40"},
		{"one has no member", func(s *State) { s.peer("b").Member = "" }, "this board 5/900, c 6/40"},
	} {
		s := sides(FaultConflict)
		row.edit(&s)
		if got := logPositions(s); got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}

// sides is board a, whose etcd ended with this fault beside b and c.
func sides(f Fault) State {
	s := stopped()
	s.Etcd, s.Disk.Log = Etcd{Proc: ProcBackoff, Fault: f, LastWords: "raft's words", RetryAt: t0}, LogPosition{5, 900}
	s.forget("d")
	s.peer("b").Log, s.peer("c").Log = LogPosition{5, 960}, LogPosition{6, 40}
	return s
}

// TestSidesAreShown: before an owner gives up one side, he sees what each has.
func TestSidesAreShown(t *testing.T) {
	s := sides(FaultConflict)
	s.Cluster = list("a", "b", "c")
	a := Decide(s)
	if a.Do != Hold || a.Row != Damaged || a.Again <= 0 {
		t.Errorf("%+v, want hold", a)
	}
	for _, want := range []string{"this board 5/900, b 5/960, c 6/40", "agent yield"} {
		if !strings.Contains(a.Hint.String(), want) {
			t.Errorf("hint %q lacks %q", a.Hint.String(), want)
		}
	}
	if !strings.Contains(a.Why+a.Hint.String(), "may have the correct data") {
		t.Errorf("%q, %q", a.Why, a.Hint.String())
	}
	s.Request = RequestYield
	if a := Decide(s); a.Do != ArchiveData {
		t.Errorf("on request: %+v", a)
	}
}
