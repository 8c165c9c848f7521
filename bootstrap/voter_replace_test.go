package bootstrap

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// unled lets another board lead.
func unled(f edit) edit { return func(s *State) { f(s); s.Etcd.Leader, s.Etcd.Progress = false, nil } }

// says lets board c, as the leader, miss a member.
func says(member string, minutes int) edit {
	return func(s *State) {
		silence(s)
		s.peer("c").Missed = Missed{Member: member, Minutes: minutes}
	}
}

// TestFoldCountsRaftSilenceSeparately: whatever gossip shows.
func TestFoldCountsRaftSilenceSeparately(t *testing.T) {
	b := memberID("b")
	unheard := func(s *State) { silence(s); s.peer("b").Alive, s.peer("b").Healthy = true, false }
	quiet := func(s *State) { unheard(s); s.peer("c").Missed = Missed{b, 7, true} }
	for _, tt := range []struct {
		name  string
		edits []edit
		want  map[string]time.Time
	}{
		{"nobody", []edit{same, same}, nil},
		{"since raft does not hear of it", []edit{same, unheard, unheard}, map[string]time.Time{b: at(1)}},
		{"its board may be gone too", []edit{unheard, silence}, map[string]time.Time{b: at(0)}},
		{"over again when it was heard of for a moment", []edit{unheard, same, unheard},
			map[string]time.Time{b: at(2)}},
		{"who is not known to raft is not silent", []edit{func(s *State) { s.Etcd.Progress = active("a", "c") }}, nil},
		{"not the leader itself", []edit{func(s *State) { s.Etcd.Progress = active("b", "c") }}, nil},
		{"goes on where the leader before was", []edit{unled(quiet), unled(unheard), unheard},
			map[string]time.Time{b: at(0).Add(-7 * time.Minute)}},
		{"goes on when leadership is back", []edit{unheard, unled(unheard), unheard}, map[string]time.Time{b: at(0)}},
		{"not where its etcd had a leader meanwhile", []edit{unled(quiet), unled(same), unheard},
			map[string]time.Time{b: at(2)}},
		{"not where raft hears of it by then", []edit{unled(quiet), same, unheard}, map[string]time.Time{b: at(2)}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := then(voter(), tt.edits...).Silent; !maps.EqualFunc(got, tt.want, time.Time.Equal) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}

// TestFoldForgetsWhatNoLeaderReports: what was heard counts for some minutes only.
func TestFoldForgetsWhatNoLeaderReports(t *testing.T) {
	s := then(voter(), unled(says(memberID("b"), 7)))
	o := voter().Observation
	o.Etcd.Leader = false
	o.peer("b").Alive = false
	for _, step := range []struct {
		after time.Duration
		heard int
	}{{absenceTTL - time.Second, 1}, {absenceTTL, 0}} {
		o.Now = t0.Add(step.after)
		if got := Fold(s, o).Heard; len(got) != step.heard {
			t.Errorf("after %v: %v", step.after, got)
		}
	}
}

// TestFoldHearsLeadersOnAStandby: it has no data of the cluster that they speak of, and its owner asks it all the
// same.
func TestFoldHearsLeadersOnAStandby(t *testing.T) {
	s := voter()
	unled(says(memberID("b"), 7))(&s)
	s.Disk, s.Etcd = Disk{State: DiskEmpty}, Etcd{}
	if got := Fold(State{}, s.Observation).Heard[memberID("b")].Unseen; !got.Equal(t0.Add(-7 * time.Minute)) {
		t.Errorf("unseen since %v", got)
	}
}

// TestLeadershipThatMovesLosesNoTime: three boards lead in turn, for less than
// replace_after each, and what each of them counts is what has passed.
func TestLeadershipThatMovesLosesNoTime(t *testing.T) {
	b := memberID("b")
	a, c := State{}, State{}
	for i := range 660 {
		leads := i / 45 % 2 // 0: a, 1: c
		s := State{Observation: voter().Observation}
		silence(&s)
		s.Now, s.Cluster.AsOf = at(i), at(i)
		mine, its := s, s
		its.Self.ID, its.Disk.Member = "c", memberID("c")
		its.Peers = slices.Clone(s.Peers)
		*its.peer("c") = with(peer("a", 1), holding(planID()))
		mine.Peers = slices.Clone(s.Peers)
		mine.peer("c").Missed, its.peer("a").Missed = LongestMissing(c), LongestMissing(a)
		if leads == 0 {
			its.Etcd.Leader, its.Etcd.Progress = false, nil
		} else {
			mine.Etcd.Leader, mine.Etcd.Progress = false, nil
		}
		a, c = Fold(a, mine.Observation), Fold(c, its.Observation)
	}
	now := a
	if a.Unseen == nil {
		now = c
	}
	if got := now.Now.Sub(now.Unseen[b]); got < 10*time.Minute+50*time.Second || got > 11*time.Minute+10*time.Second {
		t.Errorf("after eleven minutes it has been unseen for %v", got)
	}
	if m := overdueVoter(now); m == nil || m.ID != b {
		t.Errorf("due %v", m)
	}
}

func TestLongestIsWhoIsMissedMost(t *testing.T) {
	b, c := memberID("b"), memberID("c")
	ago := func(m string, d time.Duration) map[string]time.Time { return map[string]time.Time{m: t0.Add(-d)} }
	for _, tt := range []struct {
		name string
		edit edit
		want Missed
	}{
		{"nobody", same, Missed{}},
		{"a moment", func(s *State) { s.Unseen = ago(b, time.Second) }, Missed{b, 0, false}},
		{"whole minutes", func(s *State) { s.Unseen = ago(b, 179*time.Second) }, Missed{b, 2, false}},
		{"silent alone", func(s *State) { s.Silent = ago(b, 7*time.Minute) }, Missed{b, 7, true}},
		{"both", func(s *State) { s.Unseen, s.Silent = ago(b, 7*time.Minute), ago(b, 8*time.Minute) },
			Missed{b, 7, false}},
		{"silence counts half", func(s *State) { s.Unseen, s.Silent = ago(c, 7*time.Minute), ago(b, 15*time.Minute) },
			Missed{b, 15, true}},
		{"not a learner", func(s *State) {
			s.Unseen, s.Cluster.Members = ago(b, time.Minute), slices.Clone(s.Cluster.Members)
			s.member("b").Learner = true
		}, Missed{}},
		{"not beside a follower", func(s *State) { s.Unseen, s.Etcd.Leader = ago(b, time.Minute), false }, Missed{}},
	} {
		s := voter()
		tt.edit(&s)
		if got := LongestMissing(s); got != tt.want {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
}

// TestFoldRemembersTwins for some minutes after the last sign of them.
func TestFoldRemembersTwins(t *testing.T) {
	facts := voter().Observation
	s := State{}
	for _, step := range []struct {
		after     time.Duration
		edit      func(*Observation)
		b, itself bool
	}{
		{0, func(*Observation) {}, false, false},
		{time.Second, func(o *Observation) { o.peer("b").Doubled = true }, true, false},
		{2 * time.Second, func(o *Observation) { o.peer("b").Doubled = false }, true, false},
		{duplicateWindow, func(o *Observation) { o.peer("b").Twin = true }, true, false},
		{2 * duplicateWindow, func(*Observation) {}, true, false},
		{2*duplicateWindow + time.Second, func(o *Observation) { o.peer("b").Alive = false }, false, false},
		{3 * duplicateWindow, func(o *Observation) { o.Shadow = "10.0.0.7" }, false, false},
		{3*duplicateWindow + duplicateAfter - time.Second, func(*Observation) {}, false, false},
		{3*duplicateWindow + duplicateAfter, func(*Observation) {}, false, true},
		{3*duplicateWindow + duplicateAfter + time.Second, func(o *Observation) { o.Shadow = "" }, false, true},
		{4*duplicateWindow + duplicateAfter, func(*Observation) {}, false, false},
	} {
		step.edit(&facts)
		facts.Now = t0.Add(step.after)
		before := maps.Clone(s.Twins)
		next := Fold(s, facts)
		if !maps.Equal(before, s.Twins) {
			t.Errorf("after %v: Fold wrote to the state before", step.after)
		}
		if s = next; s.duplicated("b") != step.b || IsTwin(s) != step.itself {
			t.Errorf("after %v: b is a twin: %v, this board: %v", step.after, s.duplicated("b"), IsTwin(s))
		}
	}
}

func TestUntilSeatDue(t *testing.T) {
	const after = 10 * time.Minute
	ago := func(d time.Duration) map[string]time.Time { return map[string]time.Time{memberID("b"): t0.Add(-d)} }
	for _, tt := range []struct {
		name   string
		change edit
		want   time.Duration
	}{
		{"nobody is missing", func(s *State) { s.Moves = []Move{{"c", t0}} }, 0},
		{"unseen", func(s *State) { s.Unseen, s.Silent = ago(after-time.Second), ago(after) }, time.Second},
		{"silent", func(s *State) { s.Silent = ago(after) }, after},
		{"overdue", func(s *State) { s.Unseen = ago(after) }, 0},
		{"overdue while boards come and go", func(s *State) {
			s.Unseen, s.Moves = ago(after), []Move{{"c", t0}, {"d", t0.Add(time.Second - churnWindow)}}
		}, time.Second},
		{"never replaced", func(s *State) { s.Silent, s.Want.ReplaceAfter = ago(-time.Second), 0 }, 0},
	} {
		s := voter()
		s.Want.ReplaceAfter = after
		tt.change(&s)
		if got := UntilSeatDue(s); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}
