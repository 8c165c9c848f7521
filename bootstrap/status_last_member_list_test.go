package bootstrap

import (
	"slices"
	"strings"
	"testing"

	"muster/internal/problem"
)

func TestRosterIsSavedOnlyWhenSeatsChange(t *testing.T) {
	var r Roster
	moved := list("a", "b", "c")
	moved.Members[0].PeerURL, moved.Members[1].Started = "https://10.9.9.9:2380", false
	foreign := list("a")
	foreign.ID = "ff"
	for _, step := range []struct {
		name    string
		read    Cluster
		changed bool
		members int
	}{
		{"no read", Cluster{}, false, 0},
		{"the first list", list("a", "b", "c"), true, 3},
		{"the same list", list("a", "b", "c"), false, 3},
		{"other addresses", moved, false, 3},
		{"another cluster", foreign, false, 3},
		{"a failed read", Cluster{}, false, 3},
		{"a seat less", list("a", "b"), true, 2},
	} {
		o := Observation{Cluster: step.read}
		if changed := r.Learn(&o, planID()); changed != step.changed || len(o.Roster.Members) != step.members {
			t.Errorf("%s: changed %t, %+v", step.name, changed, o.Roster)
		}
	}
}

// restartedStandby is e after a power cut. The founder a is off, and b and c are on with new disks.
func restartedStandby(roster ...RosterMember) State {
	s := seenFrom("e")
	s.Disk.Hardware, s.Cluster, s.peer("a").Alive = MatchSame, Cluster{}, false
	for _, board := range []string{"b", "c"} {
		*s.peer(board) = with(peer(board, 9), func(p *Peer) { p.Life = "new" })
	}
	if len(roster) > 0 {
		s.Roster = Roster{planID(), roster}
	}
	return s
}

func TestStandbyReportsFromItsRoster(t *testing.T) {
	founder := func(board string) RosterMember { return RosterMember{ID: memberID(board), Name: board} }
	founders := []RosterMember{founder("a"), founder("b"), founder("c")}
	later := []RosterMember{founder("a"), {ID: "98", Name: "x"}, {ID: "99", Name: "d"}}
	holds := func(member string) edit {
		return func(s *State) { d := s.peer("d"); d.Data, d.Cluster, d.Member = true, planID(), member }
	}
	for name, c := range map[string]struct {
		roster []RosterMember
		edit   edit
		voters []string
	}{
		"it never had a list":               {nil, same, nil},
		"the founders were replaced":        {later, same, []string{"a", "d", "x"}},
		"they may have been since":          {founders, same, []string{"a", "b", "c"}},
		"the metadata shows that they were": {founders, holds("99"), nil},
		"a replaced founder is on":          {later, holds(memberID("b")), []string{"a", "d", "x"}},
		"the list of a former cluster":      {later, func(s *State) { s.Roster.Cluster = "ff" }, nil},
		"an old read misses the member":     {nil, func(s *State) { holds("99")(s); s.Cluster = oldList() }, nil},
	} {
		s := restartedStandby(c.roster...)
		c.edit(&s)
		read := s.Cluster
		s = held(s)
		s.Cluster = read
		a, act := Assess(s, RollCall{}), Decide(s)
		if got := voterNames(s); !slices.Equal(got, c.voters) {
			t.Errorf("%s: the voters are %q, want %q", name, got, c.voters)
		}
		if a.Outage.Cause != CauseUnanswered || len(a.Margin.Wiped) > 0 || act.Hint.Cause == problem.DisksGone.Code {
			t.Errorf("%s: %+v, %+v, hint %q", name, a.Outage, a.Margin, act.Hint.String())
		}
		if !strings.Contains(a.Outage.Hint.String(), strings.Join(c.voters, ", ")) {
			t.Errorf("%s: the hint %q does not name the voters", name, a.Outage.Hint.String())
		}
	}
}

func oldList() Cluster {
	c := list("a", "b", "c")
	c.AsOf = t0.Add(-2 * maxListAge)
	return c
}

func TestNobodyWaitsForAReplacedFounder(t *testing.T) {
	s := restartedStandby(RosterMember{ID: memberID("a")}, RosterMember{ID: "98"}, RosterMember{ID: "99"})
	s.forget("b")
	if a := Decide(held(s)); !slices.Equal(a.WaitsFor, []string{"a"}) {
		t.Errorf("it waits for %q", a.WaitsFor)
	}
}

// A voter that was off while the seats moved has an outdated list too.
func TestVoterWithAnOvertakenListCallsNoDataLost(t *testing.T) {
	for name, sign := range map[string]edit{
		"a later member is on": func(s *State) { d := s.peer("d"); d.Data, d.Cluster, d.Member = true, planID(), "99" },
		"a learner's last metadata shows a voter": func(s *State) {
			s.Disk.Members = s.Disk.Members[:2]
			offLearner(s)
			s.peer("d").Role, s.peer("d").Healthy = "voter", true
		},
		"a witness knows of its removal": func(s *State) {
			s.WitnessAnswers = []WitnessAnswer{{Board: "b", MemberHosts: []MemberHost{{Member: s.Disk.Member, Removed: true}}}}
		},
	} {
		s := leaderlessVoter()
		edits(replaced("b"), replaced("c"), sign)(&s)
		if a, o := decideLostQuorum(s), Assess(s, RollCall{}).Outage; strings.Contains(a.Why, "permanently lost") ||
			o.Cause == CauseData {
			t.Errorf("%s: %q, %+v", name, a.Why, o)
		}
	}
}

func TestACopiedDataDirectoryDoesNotSpeakForItsOriginal(t *testing.T) {
	s := leaderlessVoter()
	s.Etcd, s.Disk.Signature, s.Disk.Member = Etcd{}, MatchOther, memberID("b")
	if down := Assess(s, RollCall{}).Margin.Down; slices.Contains(down, "b") {
		t.Errorf("b runs its member, and %q count as down", down)
	}
}
