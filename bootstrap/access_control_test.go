package bootstrap

import "testing"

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
		{"it is on, or the owner has turned it off", func(s *State) { s.Etcd.AccessPending = false }, false},
		{"a follower", func(s *State) { s.Etcd.Leader = false }, false},
		{"the member list is unknown", func(s *State) { s.Cluster = Cluster{} }, false},
		{"a member with 0.5.0", func(s *State) { s.peer("b").EnforcesAccess = false }, false},
		{"a member with 0.5.0 is off", func(s *State) { s.peer("b").EnforcesAccess, s.peer("b").Alive = false, false }, false},
		{"an upgraded member is off", func(s *State) { s.peer("b").Alive = false }, true},
		{"a member's board is unknown", func(s *State) { s.peer("b").Member = "" }, false},
		{"a standby with 0.5.0", func(s *State) { s.Peers = append(s.Peers, Peer{ID: "z", Alive: true}) }, true},
		{"a member has no TLS yet", plainHTTP, false},
		{"a member without TLS is off", func(s *State) { plainHTTP(s); s.peer("b").Alive = false }, true},
	} {
		s := voter()
		s.Etcd.Leader = true
		s.Etcd.AccessPending = true
		for i := range s.Peers {
			s.Peers[i].EnforcesAccess = true
		}
		c.change(&s)
		if got := EnablesAccess(s); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}
