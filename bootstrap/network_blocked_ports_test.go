package bootstrap

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// networked is a voter whose peers publish all their ports in their gossip metadata.
func networked() State {
	s := voter()
	for i := range s.Peers {
		s.Peers[i].ClientURL, s.Peers[i].GossipPort = strings.Replace(s.Peers[i].PeerURL, "2380", "2379", 1), 7946
	}
	return s
}

func TestPortsToTry(t *testing.T) {
	peers, clients := []Port{{Board: "b", Number: 2380}, {Board: "c", Number: 2380}},
		[]Port{{Board: "b", Number: 2379}, {Board: "c", Number: 2379}}
	for _, tt := range []struct {
		name string
		edit edit
		want []Port
	}{
		{"a member needs both", same, append(slices.Clone(clients), peers...)},
		{"a standby judges both", func(s *State) { s.Etcd = Etcd{Proc: ProcStopped} },
			append(slices.Clone(clients), peers...)},
		{"without a leader too", func(s *State) { s.peer("b").Healthy, s.peer("c").Healthy = false, false },
			append(slices.Clone(clients), peers...)},
		{"not where etcd does not run", func(s *State) { s.peer("b").Role, s.peer("c").Role = "none", "none" }, nil},
		{"a voter that gossip does not show may only be out of reach", func(s *State) {
			s.peer("b").Alive = false
			s.forget("c")
		}, peers},
		{"which is no business of a standby", func(s *State) {
			s.Etcd, s.peer("b").Alive, s.peer("c").Alive = Etcd{Proc: ProcStopped}, false, false
		}, nil},
		{"not of another cluster", func(s *State) { s.peer("b").Cluster, s.peer("c").Cluster = "77", "77" }, nil},
	} {
		s := networked()
		tt.edit(&s)
		if got := slices.SortedFunc(maps.Keys(PortsToTry(s)), Port.Compare); !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}

// TestBlockedPorts: what fails for a moment is not told, nor what fails because nobody is there.
func TestBlockedPorts(t *testing.T) {
	peerPort, clientPort, udp := Port{Board: "b", Number: 2380}, Port{Board: "b", Number: 2379},
		Port{Board: "b", Number: 7946, Loss: LossUDP}
	large := Port{Board: "b", Number: 2380, Loss: LossLarge}
	for _, tt := range []struct {
		name    string
		blocked []Port
		edit    edit
		want    []string
		say     string // a part of the first
	}{
		{"none", nil, same, nil, ""},
		{"the peer port", []Port{peerPort}, same, []string{"port/peer"}, "TCP port 2380 on b"},
		{"of two", []Port{peerPort, {Board: "c", Number: 2380}}, same, []string{"port/peer"},
			"TCP port 2380 on b and c"},
		{"the client port", []Port{clientPort}, same, []string{"port/client"}, "TCP port 2379 on b"},
		{"both", []Port{clientPort, peerPort}, same, []string{"port/peer", "port/client"}, ""},
		{"datagrams", []Port{udp}, same, []string{"port/gossip"}, "UDP packets to port 7946"},
		{"large packets", []Port{large}, same, []string{"port/large"}, "MTU"},
		{"large packets, and its member has no leader for that", []Port{large},
			func(s *State) { s.peer("b").Healthy, s.peer("b").State = false, LostQuorum }, []string{"port/large"},
			"MTU"},
		{"an etcd that hangs", []Port{large}, func(s *State) { s.peer("b").Healthy = false }, nil, ""},
		{"an etcd that does not run", []Port{peerPort, clientPort}, func(s *State) { s.peer("b").Role = "none" }, nil,
			""},
		{"an agent that keeps crashing", []Port{peerPort, udp},
			func(s *State) { s.peer("b").Worst = SharedWarning{ID: "agent/crashes", Grade: "broken"} }, nil, ""},
		{"a board that is off", []Port{peerPort, udp}, func(s *State) { s.peer("b").Alive = false }, nil, ""},
		{"this board has no link", []Port{peerPort, clientPort, udp}, func(s *State) { s.Self.Lacks = "no cable" },
			[]string{"address/gone"}, "no cable"},
		{"a board that nobody knows", []Port{{Board: "x", Number: 2380}}, same, nil, ""},
	} {
		s := networked()
		s.Blocked = tt.blocked
		tt.edit(&s)
		if s = Fold(State{}, s.Observation); len(blockedPorts(s)) > 0 {
			t.Errorf("%s: told at once: %v", tt.name, s.Warnings)
		}
		s = after(s, blockedFor)
		if got := kinds(s); !slices.Equal(got, tt.want) || len(got) > 0 && !strings.Contains(s.Warnings[0].Text(),
			tt.say) {
			t.Errorf("%s: %v, want %q, the first with %q", tt.name, s.Warnings, tt.want, tt.say)
		}
		if s.Blocked = nil; len(blockedPorts(after(s, time.Second))) > 0 {
			t.Errorf("%s: still told when all ports answer", tt.name)
		}
	}
}

// TestClientPortWithoutLeaderIsNoLoss: doctor reads Shut, and would blame the MTU.
func TestClientPortWithoutLeaderIsNoLoss(t *testing.T) {
	for healthy, want := range map[bool]int{false: 0, true: 1} {
		s := networked()
		s.Blocked = []Port{{Board: "b", Number: 2379, Loss: LossLarge}}
		if s.peer("b").Healthy = healthy; !healthy {
			s.peer("b").State = LostQuorum
		}
		if s = Fold(State{}, s.Observation); len(s.Shut) != want {
			t.Errorf("with a leader %t: %v", healthy, s.Shut)
		}
	}
}

// Doctor takes these for blocked where a busy board's connectivity check is missing.
func TestOnlyLastingFailuresAreReported(t *testing.T) {
	s, port := seenFrom("a"), Port{Board: "b", Number: 7946, Loss: LossUDP}
	s.Blocked = []Port{port}
	if s = after(after(s, 0), blockedFor-time.Second); len(ShutPorts(s)) > 0 {
		t.Errorf("before status warns: %v", ShutPorts(s))
	}
	if got := ShutPorts(after(s, time.Second)); len(got) != 1 || got[0] != port {
		t.Errorf("when status warns: %v", got)
	}
}

// A board that has lost all others at once gets no confirmation of its suspicions, so gossip takes half a minute.
func TestPortsOfDeadBoardsAreNotBlamed(t *testing.T) {
	s := networked()
	s.Blocked = []Port{{Board: "b", Number: 2380}, {Board: "c", Number: 2380}}
	s.Unresponsive = []string{"b"} // gossip has not probed c yet
	if s = after(after(after(s, 0), blockedFor), blockedFor); len(blockedPorts(s)) > 0 || len(portFaults(s)) > 0 {
		t.Errorf("while gossip is undecided: %v, %v", blockedPorts(s), portFaults(s))
	}
	if unreachedVoters(s) == "" {
		t.Error("the paths count as open, so a voter could restart that the quorum needs")
	}
	s.Unresponsive = nil
	if s = after(s, blockedFor); len(blockedPorts(s)) == 0 {
		t.Error("no warning, although the boards answer gossip again")
	}
	s.Unresponsive = []string{"b"}
	if s = after(s, time.Second); len(blockedPorts(s)) == 0 {
		t.Error("a later suspicion has ended the warning")
	}
}
