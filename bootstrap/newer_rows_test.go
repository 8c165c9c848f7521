package bootstrap

import (
	"strings"
	"testing"
)

func newerRows() []row {
	newer := func(s *State) { s.peer("c").Format, s.peer("c").Version = badgeFormat+1, "9.0" }
	const say = "the badge of c (9.0) was written by a newer version"
	return []row{
		{"newer-version a file", stopped, func(s *State) { s.Self.Newer = "board.json: written by a newer version" },
			Hold, "board.json: written by a newer version"},
		{"newer-version no seat is taken away", voter, func(s *State) { gone(s); newer(s) }, Hold, say},
		{"newer-version no plan is proposed", empty, func(s *State) {
			s.Peers, s.Settled = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}, t0
			newer(s)
		}, Hold, say},
		{"restart beside a newer badge", stopped, func(s *State) { s.Cluster = list("a", "b", "c"); newer(s) }, Start,
			"own data"},
		{"restart/asked for the upgrade beside a newer badge", voter, func(s *State) {
			s.Cluster.Members, s.Restart = s.Cluster.Members[:1], RestartWish{Since: t0, Why: "upgraded"}
			newer(s)
		}, RestartAgent, ""},
		{"seat/replace of a newer board that is gone", voter, func(s *State) {
			gone(s)
			s.peer("b").Format = badgeFormat + 1
		}, Remove, ""},
	}
}

func TestNewerBadgeIsReadAsFarAsPossible(t *testing.T) {
	p, err := DecodeBadge([]byte(`{"$":2,"b":"00000000000000a1","n":"pi","v":"9.0","w":"another type","h":true}`))
	if err != nil || p.ID != "00000000000000a1" || p.Format != 2 || !p.Healthy {
		t.Fatalf("%+v, %v", p, err)
	}
	s := voter()
	p.Alive = true
	s.Peers = append(s.Peers, p)
	if s = Fold(s, s.Observation); !s.Warns("newer-version") || !strings.Contains(s.Warnings[0].Text, "pi (9.0)") {
		t.Errorf("warnings: %+v", s.Warnings)
	}
}

func TestBadgeShowsItsFormat(t *testing.T) {
	if b, err := EncodeBadge(Badge(voter(), Own{}), room); err != nil || !strings.Contains(string(b), `"$":1`) {
		t.Errorf("%s, %v", b, err)
	}
}
