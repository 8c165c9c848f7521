package bootstrap

import (
	"testing"
	"time"

	"muster/internal/problem"
)

func TestEnablesAccess(t *testing.T) {
	plainHTTP := func(s *State) {
		for i, m := range s.Cluster.Members {
			if m.ID == s.peer("b").Member {
				s.Cluster.Members[i].PeerURL = "http://10.0.0.2:2380"
			}
		}
	}
	for _, c := range []struct {
		name   string
		change func(*State)
		want   bool
	}{
		{"all members are upgraded", func(*State) {}, true},
		{"it is on, or the owner has turned it off", func(s *State) { s.Etcd.AccessDuty.Pending = false }, false},
		{"a follower", func(s *State) { s.Etcd.Leader = false }, false},
		{"the member list is unknown", func(s *State) { s.Cluster = Cluster{} }, false},
		{"a member with 0.5.0", func(s *State) { s.peer("b").EnforcesAccess = false }, false},
		{"a member with 0.5.0 is off", func(s *State) { s.peer("b").EnforcesAccess, s.peer("b").Alive = false, false }, false},
		{"an upgraded member is off", func(s *State) { s.peer("b").Alive = false }, true},
		{"a member's board is unknown", func(s *State) { s.peer("b").Member = "" }, false},
		{"migrated, and a member's board is unknown", func(s *State) { s.Etcd.AccessDuty.Migrated, s.peer("b").Member = true, "" }, true},
		{"migrated, and a member has 0.5.0",
			func(s *State) { s.Etcd.AccessDuty.Migrated, s.peer("b").EnforcesAccess = true, false }, true},
		{"migrated, and a member has no TLS yet", func(s *State) { plainHTTP(s); s.Etcd.AccessDuty.Migrated = true }, false},
		{"a member without TLS is gone", func(s *State) { plainHTTP(s); s.peer("b").Member, s.Etcd.Progress = "", nil }, true},
		{"only raft shows a member without TLS", func(s *State) {
			plainHTTP(s)
			s.peer("b").Alive, s.Etcd.Progress = false, []Progress{{Member: s.peer("b").Member, Active: true}}
		}, false},
		{"a standby with 0.5.0", func(s *State) { s.Peers = append(s.Peers, Peer{ID: "z", Alive: true}) }, true},
		{"a member has no TLS yet", plainHTTP, false},
		{"a member without TLS is off", func(s *State) { plainHTTP(s); s.peer("b").Alive, s.Etcd.Progress = false, nil }, true},
	} {
		s := voter()
		s.Etcd.Leader = true
		s.Etcd.AccessDuty.Pending = true
		for i := range s.Peers {
			s.Peers[i].EnforcesAccess = true
		}
		c.change(&s)
		if got := EnablesAccess(s); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

func TestAccessDutiesMustLast(t *testing.T) {
	for name, c := range map[string]struct {
		change         func(*State)
		after          time.Duration
		follows, warns bool
	}{
		"at once":                   {func(*State) {}, time.Second, false, false},
		"after some seconds":        {func(*State) {}, 59 * time.Second, true, false},
		"after a minute":            {func(*State) {}, time.Minute, true, true},
		"nothing to do":             {func(s *State) { s.Etcd.AccessDuty = AccessDuty{} }, time.Hour, false, false},
		"a learner that catches up": {func(s *State) { s.Etcd.Learner = true }, time.Hour, false, false},
		"the agent is shut out":     {func(s *State) { s.Etcd.ShutOut, s.Etcd.AccessDuty.Pending = true, false }, time.Hour, false, false},
	} {
		s := voter()
		s.Etcd.AccessDuty = AccessDuty{Pending: true, Lagging: true}
		c.change(&s)
		s = Fold(s, s.Observation)
		s.Now = s.Now.Add(c.after)
		s = Fold(s, s.Observation)
		if FollowsAccess(s) != c.follows || s.Warns(problem.AccessPending.ID) != c.warns {
			t.Errorf("%s: it follows: %t, and warns of %v", name, FollowsAccess(s), s.Warnings)
		}
	}
}
