package bootstrap

import (
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

func TestOutageForLackOfMemory(t *testing.T) {
	own := func(s *State) { s.Starvation.Lasts = true }
	starves := func(board string) edit { return func(s *State) { s.peer(board).Starved = true } }
	off := func(board string) edit { return func(s *State) { s.peer(board).Alive = false } }
	for _, tt := range []struct {
		name  string
		edits []edit
		want  string
	}{
		{"all", []edit{own, starves("b"), starves("c")}, "a b c"},
		{"the others", []edit{starves("b"), starves("c")}, "b c"},
		{"one, and another is off", []edit{starves("b"), off("c")}, "b"},
		{"one that a quorum can spare", []edit{starves("b")}, ""},
		{"too few are on anyway", []edit{own, starves("b"), off("b"), off("c")}, ""},
		{"a kill last night", []edit{own, func(s *State) { s.peer("b").OutOfMemory = true }}, ""},
	} {
		s := leaderlessVoter()
		for _, e := range tt.edits {
			e(&s)
		}
		o, a, named := Assess(s, RollCall{Asked: true}).Outage, Decide(s), tt.want != ""
		if (o.Cause == CauseMemory) != named || (a.Hint.String() == problem.VotersStarved.Remedy().String()) != named ||
			named && strings.Join(o.Boards, " ") != tt.want {
			t.Errorf("%s: %+v, and the hint %q", tt.name, o, a.Hint.String())
		}
	}
}

func TestStarvationEnds(t *testing.T) {
	s := voter()
	for _, step := range []struct {
		after time.Duration
		what  string
		want  bool
	}{
		{0, "waits", false},
		{time.Second, "killed", true}, {time.Second, "led", true}, {time.Minute, "waits", true},
		{time.Second, "led", true}, {servedAfter, "led", false}, {time.Second, "waits", false},
		{time.Second, "killed", true}, {time.Second, "crashed", false},
		{time.Second, "killed", true}, {starvedFor, "waits", false},
	} {
		o := s.Observation
		o.Now, o.Etcd.Quorum = o.Now.Add(step.after), QuorumLost
		switch step.what {
		case "killed":
			o.Etcd.OutOfMemory, o.Etcd.Ended = o.Now, o.Now
		case "crashed":
			o.Etcd.Ended = o.Now
		case "led":
			o.Etcd.Quorum = QuorumHeld
		}
		if s = Fold(s, o); Metadata(s, Own{}).Starved != step.want {
			t.Fatalf("%+v: %+v", step, s.Starvation)
		}
	}
}
