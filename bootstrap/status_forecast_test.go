package bootstrap

import (
	"slices"
	"testing"
	"time"
)

func TestNext(t *testing.T) {
	gone := func(s *State) {
		absent("b")(s)
		s.Unseen = map[string]time.Time{memberID("b"): t0.Add(-4 * time.Minute)}
	}
	const seat = "d will replace b as a voter, unless b comes back"
	for _, tt := range []struct {
		name string
		edit edit
		want []Step
	}{
		{"nothing", same, nil},
		{"a dead voter's seat", gone, []Step{{seat, t0.Add(6 * time.Minute)}}},
		{"as the leaders told those that follow", func(s *State) {
			gone(s)
			followed(s)
			s.Heard, s.Unseen = map[string]Absence{memberID("b"): {Unseen: s.Unseen[memberID("b")]}}, nil
		}, []Step{{seat, t0.Add(6 * time.Minute)}}},
		{"a voter that does not vote waits twice as long", func(s *State) {
			s.Silent = map[string]time.Time{memberID("b"): t0}
			s.Unseen = map[string]time.Time{}
		}, []Step{{seat, t0.Add(20 * time.Minute)}}},
		{"no standby, no move", func(s *State) { gone(s); s.peer("d").Role = "none" }, nil},
		{"the profile says never", func(s *State) { gone(s); s.Want.ReplaceAfter = 0 }, nil},
		{"two voters are missing, with one standby", profiled(5),
			[]Step{{What: "d will be added as a voter once a second standby is online, to keep the number of voters odd"}}},
		{"a voter is missing", func(s *State) { s.Cluster.Members = s.Cluster.Members[:2] },
			[]Step{{What: "d will be added as a voter"}}},
		{"a board that should not vote", func(s *State) { s.peer("b").Vote = VoteNever },
			[]Step{{What: "d will take over as a voter from b, because the profile prefers it"}}},
		{"a slow disk", func(s *State) { s.peer("b").Measures.Sync, s.peer("d").Measures.Sync = 300, 5 },
			[]Step{{What: "d will take over as a voter from b, if its disk stays much faster for a day"}}},
		{"restarts", func(s *State) { s.peer("b").Restarts, s.peer("c").Restarts = true, true },
			[]Step{{What: "the agents or etcd members on b and c will restart one at a time"}}},
		{"nobody knows without a quorum", func(s *State) { gone(s); s.Cluster = Cluster{} }, nil},
	} {
		s := voter()
		s.Want.ReplaceAfter = 10 * time.Minute
		tt.edit(&s)
		if got := Forecast(s).Next; !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
	if got := Forecast(learning()).Next; len(got) != 1 || got[0].What != "the learner d will become a voter once it has caught up" {
		t.Errorf("a learner: %v", got)
	}
	// Until its etcd has told its name to the others, only the seat tells whose member it is.
	for _, of := range []string{"a", "d"} {
		s := learning()
		s.peer("d").Member = ""
		s.peer("b").Seat = Seat{Member: "99", Life: of + "1"}
		if got := Forecast(s).Next; len(got) != 1 || got[0].What != "the learner "+of+" will become a voter once it has caught up" {
			t.Errorf("a learner that has not started, on %s: %v", of, got)
		}
	}
}
