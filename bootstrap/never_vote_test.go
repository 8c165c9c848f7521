package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestVoterThatShouldNeverVoteSaysSo(t *testing.T) {
	for name, c := range map[string]struct {
		edit edit
		want bool
	}{
		"no standby takes its seat":  {same, true},
		"its seat is about to move":  {func(s *State) { s.Outdone.Member = s.Disk.Member }, false},
		"another board has its seat": {func(s *State) { s.Cluster = five().Cluster }, false},
		"it has not seen the others": {func(s *State) { s.Here = s.Now.Add(-time.Second) }, false},
		"the profile lets it vote":   {func(s *State) { s.Want.Vote = VoteAny }, false},
		"it has no member":           {func(s *State) { s.Etcd = Etcd{Proc: ProcStopped} }, false},
	} {
		s := voter()
		s.Want.Vote, s.Here = VoteNever, s.Now.Add(-time.Hour)
		c.edit(&s)
		if s.Warnings = warnings(s); s.Warns("never-vote") != c.want {
			t.Errorf("%s: %q", name, s.Warnings)
		}
	}
}

func TestFoundingNamesBoardsThatNeverVoteOnceAllAreOn(t *testing.T) {
	for _, c := range []struct {
		boards, never int // of six that are on
		why, hint     string
	}{
		{6, 3, "3 boards here that may vote, 4 are needed; the profile names d, e and f",
			"no further boards, `boards: 3`"},
		{6, 4, "2 boards here that may vote, 4 are needed", "name fewer under `never_vote`"},
		{7, 3, "3 boards here, 4 are needed; switch on one more", ""},
	} {
		var s State
		s.Want = Want{Cluster: "lab", Boards: c.boards, Voters: 3}
		for i, name := range []string{"b", "c", "d", "e", "f"} {
			p := Peer{ID: name, Name: name, Alive: true, Boards: c.boards, Voters: 3}
			if i >= 5-c.never {
				p.Vote, p.JoinOnly = VoteNever, true
			}
			s.Peers = append(s.Peers, p)
		}
		a := found(s)
		if !strings.Contains(a.Why, c.why) || !strings.Contains(a.Hint, c.hint) || c.hint == "" && a.Hint != "" {
			t.Errorf("%+v: %s; %s", c, a.Why, a.Hint)
		}
	}
}
