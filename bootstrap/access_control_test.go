package bootstrap

import (
	"strings"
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
		{"all members have TLS", func(*State) {}, true},
		{"it is on, or the owner has turned it off", func(s *State) { s.Etcd.AccessDuty.Pending = false }, false},
		{"a follower", func(s *State) { s.Etcd.Leader = false }, false},
		{"the member list is unknown", func(s *State) { s.Cluster = Cluster{} }, false},
		{"a member is off", func(s *State) { s.peer("b").Alive = false }, true},
		{"a member's board is unknown", func(s *State) { s.peer("b").Member = "" }, true},
		{"a member without TLS is gone", func(s *State) { plainHTTP(s); s.peer("b").Member, s.Etcd.Progress = "", nil }, true},
		{"only raft shows a member without TLS", func(s *State) {
			plainHTTP(s)
			s.peer("b").Alive, s.Etcd.Progress = false, []Progress{{Member: s.peer("b").Member, Active: true}}
		}, false},
		{"a member has no TLS yet", plainHTTP, false},
		{"a member without TLS is off", func(s *State) { plainHTTP(s); s.peer("b").Alive, s.Etcd.Progress = false, nil }, true},
	} {
		s := voter()
		s.Etcd.Leader = true
		s.Etcd.AccessDuty.Pending = true
		c.change(&s)
		if got := EnablesAccess(s); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

// A leader with 0.6.0 turns access control back on only once every member's metadata has this key.
func TestAMemberSaysThatItEnforcesAccess(t *testing.T) {
	s := voter()
	b, err := EncodeMetadata(Metadata(s, Own{Self: s.Self, Disk: s.Disk}), room)
	if err != nil || !strings.Contains(string(b), `"ac":true`) {
		t.Errorf("%s, %v", b, err)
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
