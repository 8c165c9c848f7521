package bootstrap

import (
	"strings"
	"testing"

	"muster/internal/problem"
)

func TestShutOut(t *testing.T) {
	refused := func(p *Peer) { p.ShutOut = true }
	for _, row := range []struct {
		name  string
		state func() State
		edit  func(*State)
		want  string // part of it; "" none
	}{
		{"access control off, or the agents are root", voter, func(*State) {}, ""},
		{"this board's agent is shut out", voter, func(s *State) { s.Etcd.ShutOut = true }, "grant-role root root"},
		{"without TLS", voter, func(s *State) { s.Etcd.ShutOut, s.Self.PeerURL = true, "http://10.0.0.1:2380" },
			"auth disable"},
		{"another member's is", voter, func(s *State) { refused(s.peer("b")) }, "grant-role root root"},
		{"only that member is without TLS", voter,
			func(s *State) { refused(s.peer("b")); s.peer("b").PeerURL = "http://10.0.0.2:2380" }, "b, run `agent join"},
		{"a board without TLS that is not shut out", voter,
			func(s *State) { s.Etcd.ShutOut, s.peer("b").PeerURL = true, "http://10.0.0.2:2380" }, "grant-role root root"},
		{"a standby says it too", seatedBoard, func(s *State) { refused(s.peer("b")) }, "grant-role root root"},
		{"a member that may not be asked how it is", seatedBoard,
			func(s *State) { refused(s.peer("b")); s.peer("b").Healthy = false }, "denies the agents access"},
		{"a dead peer's word", voter, func(s *State) { refused(s.peer("b")); s.peer("b").Alive = false }, ""},
		{"another cluster's", voter, func(s *State) { refused(s.peer("b")); s.peer("b").Cluster = "77" }, ""},
	} {
		s := row.state()
		row.edit(&s)
		got := inWords(accessControlWarning(s))
		if (got == "") != (row.want == "") || !strings.Contains(got, row.want) {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}
}

func TestStandbyWarnsOfPendingAccessControl(t *testing.T) {
	for name, c := range map[string]struct {
		edit  func(*Peer)
		warns bool
		cause string
	}{
		"a voter reports it":       {func(*Peer) {}, true, ""},
		"that voter has no TLS":    {func(p *Peer) { p.PeerURL = "http://10.0.0.2:2380" }, true, problem.AccessPeersWithoutTLS.Code},
		"that voter is offline":    {func(p *Peer) { p.Alive = false }, false, ""},
		"it is of another cluster": {func(p *Peer) { p.Cluster = "77" }, false, ""},
	} {
		s := seatedBoard()
		s.peer("b").AccessOverdue = true
		c.edit(s.peer("b"))
		if got := accessPendingWarning(s); (len(got) > 0) != c.warns || c.warns && got[0].Remedy.Cause != c.cause {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
