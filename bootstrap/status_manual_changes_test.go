package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestLeftByHand(t *testing.T) {
	lists := func(m Member) func(*State) {
		return func(s *State) { s.Cluster.Members = append(s.Cluster.Members, m) }
	}
	for name, c := range map[string]struct {
		change func(*State)
		want   string
	}{
		"a downgrade":           {func(s *State) { s.Etcd.Downgrading = true }, "downgrade cancel"},
		"by another's word":     {func(s *State) { s.peer("b").Downgrading = true }, "downgrade cancel"},
		"by a dead board's":     {func(s *State) { s.peer("b").Downgrading, s.peer("b").Alive = true, false }, ""},
		"a voter by hand":       {lists(Member{ID: "77"}), "member remove 77"},
		"a learner":             {lists(Member{ID: "77", Learner: true}), ""},
		"a stock etcd":          {lists(Member{ID: "77", Name: "x", Started: true}), ""},
		"a founder that is off": {lists(Member{ID: "77", Name: "x"}), ""},
		"an old list":           {func(s *State) { lists(Member{ID: "77"})(s); s.Now = s.Now.Add(time.Hour) }, ""},
	} {
		s := voter()
		c.change(&s)
		if got := inWords(manualChangeWarnings(s)); got != "" != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestSecondVoterByHand(t *testing.T) {
	s := voter()
	s.Etcd.Quorum, s.Leaderless = QuorumLost, t0.Add(-time.Minute)
	s.Disk.Members = []Member{{ID: s.Disk.Member}, {ID: "77"}}
	if a := Decide(s); a.Row != LostQuorum || !strings.Contains(a.Hint.String(), "--gone 77") ||
		!strings.HasPrefix(a.Hint.String(), "if that member is meant to join, start its etcd") {
		t.Errorf("it never started: %+v", a)
	}
	s.Cluster.Members = append(s.Cluster.Members, Member{ID: "77", Started: true})
	if a := Decide(s); a.Row != LostQuorum || strings.Contains(a.Why, "added manually") {
		t.Errorf("it was part of a quorum: %+v", a)
	}
}
