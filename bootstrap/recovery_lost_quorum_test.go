package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// leaderlessVoter is a voter that has had no leader for long; the boards of all others are on.
func leaderlessVoter() State {
	s := networked()
	s.Etcd.Quorum, s.Etcd.Leader, s.Etcd.Progress, s.Leaderless, s.Cluster = QuorumLost, false, nil,
		t0.Add(-time.Minute), Cluster{}
	for i := range s.Peers {
		s.Peers[i].Healthy = false
	}
	return s
}

// replaced lets the board of a voter live on with another disk.
func replaced(board string) edit {
	return func(s *State) {
		p := s.peer(board)
		p.Life, p.Data, p.Cluster, p.Member, p.Role = p.ID+"2", false, "", "", "none"
	}
}

// TestLostQuorumNamesItsCause: the words fit what is known of the other voters.
func TestLostQuorumNamesItsCause(t *testing.T) {
	for _, tt := range []struct {
		name  string
		edits []edit
		say   string
		hint  string
		waits []string
	}{
		{"two are off", []edit{func(s *State) { s.peer("b").Alive, s.peer("c").Alive = false, false }},
			"no leader for 1m0s", "power on the other voters", []string{"b", "c"}},
		{"one is off, and the way to the other is blocked", []edit{func(s *State) {
			s.peer("c").Alive, s.Shut = false, map[Port]time.Time{{Board: "b", Number: 2380}: t0.Add(-time.Minute)}
		}}, "2 of 3 voters are online: this board cannot reach the peer port of b", "firewall", []string{"b"}},
		{"one is off, and large packets get lost on the way to the other", []edit{func(s *State) {
			s.peer("c").Alive, s.Shut = false, map[Port]time.Time{{Board: "b", Number: 2380,
				Loss: LossLarge}: t0.Add(-time.Minute)}
		}}, "large packets seem to get lost between this board and b", "MTU", []string{"b"}},
		{"one is off, and etcd does not run on the other",
			[]edit{func(s *State) { s.peer("b").Role, s.peer("c").Alive = "none", false }},
			"etcd is not running on b", "`agent status` on each affected board", []string{"b"}},
		{"one has stopped answering, and gossip still lists it", []edit{func(s *State) {
			s.Unresponsive, s.peer("c").Alive = []string{"b"}, false
		}}, "no leader for 1m0s: b stopped responding", "power on the other voters", []string{"b", "c"}},
		{"nothing is known to be wrong", nil, "no leader",
			"a peer port is blocked or the board's network link is down", nil},
		{"two live on with other disks", []edit{replaced("b"), replaced("c")},
			"permanently lost quorum: of its 3 voters, b and c came back without data",
			"the newest remaining data",
			[]string{"the owner"}},
		{"one does, and the other is off", []edit{replaced("b"), func(s *State) { s.peer("c").Alive = false }},
			"no leader", "power on the other voters", []string{"c"}},
		{"two boards show one ID: nothing is concluded from a life", []edit{replaced("b"), replaced("c"),
			func(s *State) { s.peer("b").Twin = true }}, "etcd is not running on b", "", []string{"b"}},
		{"a learner whose only voter is off", []edit{func(s *State) {
			s.Disk.Members = list("a", "b").Members
			s.Disk.Members[0].Learner, s.peer("b").Alive = true, false
		}}, "no leader", "power on the other voters", []string{"b"}},
		{"the member list is unknown", []edit{func(s *State) { s.Disk.Members, s.Plan, s.Peers = nil, nil, nil }},
			"no leader", "power on the other voters", nil},
		{"the only voter", []edit{func(s *State) { s.Disk.Members, s.Peers = list("a").Members, nil }},
			"its raft log was truncated", "`agent recover` to create", []string{"the owner"}},
	} {
		s := leaderlessVoter()
		for _, e := range tt.edits {
			e(&s)
		}
		a := Decide(s)
		if a.Row != LostQuorum || a.Do != Wait || !strings.Contains(a.Why, tt.say) ||
			!strings.Contains(a.Hint.String(), tt.hint) || !slices.Equal(a.WaitsFor, tt.waits) {
			t.Errorf("%s: %s %s %q, hint %q, waits for %q", tt.name, a.Do, a.Row, a.Why, a.Hint.String(), a.WaitsFor)
		}
	}
}

// outlived has this board hear of a cluster that was made from its own one's data.
func outlived(s *State) {
	next := NextPlan(*s, founding.Founder{Board: "b", Life: "b2", Name: "b", PeerURL: "https://10.0.0.2:2380"}, "next")
	s.Founding.Rival = &next
}

// TestLostForGood: a board that is off may still have its data, and a quorum that only takes long is not lost.
func TestLostForGood(t *testing.T) {
	two := []edit{replaced("b"), replaced("c"), func(s *State) { s.Want.ReplaceAfter = 30 * time.Second }}
	for _, tt := range []struct {
		name string
		edit edit
		want bool
	}{
		{"two of three live on without their data", func(*State) {}, true},
		{"one of them is off", func(s *State) { s.peer("c").Alive = false }, false},
		{"a learner is off", offLearner, false},
		{"not for long enough", func(s *State) { s.Want.ReplaceAfter = time.Hour }, false},
		{"no voter is ever replaced", func(s *State) { s.Want.ReplaceAfter = 0 }, false},
		{"another board's profile waits longer", func(s *State) { s.peer("b").ReplaceAfter = time.Hour }, false},
		{"there is a quorum", func(s *State) { s.Etcd.Quorum = QuorumHeld }, false},
		{"two boards show one ID", func(s *State) { s.peer("b").Twin = true }, false},
		{"a later generation was made already", outlived, false},
		{"the seats moved on while this card was off", func(s *State) {
			s.WitnessAnswers = []WitnessAnswer{{Board: "b", MemberHosts: []MemberHost{{Member: s.Disk.Member, Removed: true}}}}
		}, false},
		{"this board's data is gone too", func(s *State) { s.Disk.State = DiskEmpty }, false},
	} {
		s := leaderlessVoter()
		for _, e := range append(two, tt.edit) {
			e(&s)
		}
		if got := LostForGood(s); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}

// TestQuorumLostIsToldWithoutAMember: a standby is not content while its cluster answers nobody.
func TestQuorumLostIsToldWithoutAMember(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit edit
		want bool
	}{
		{"two find no leader", same, true},
		{"one of them does", func(s *State) { s.peer("c").Healthy = true }, false},
		{"they have just lost it", func(s *State) { s.peer("b").State, s.peer("c").State = Restart, Restart }, false},
		{"the quorum has just answered", func(s *State) { s.Cluster = list("a", "b", "c") }, false},
		{"they are off", func(s *State) { s.peer("b").Alive, s.peer("c").Alive = false, false }, false},
	} {
		s := networked()
		s.Self.ID, s.Self.Life, s.Disk, s.Etcd, s.Cluster = "d", "d1", Disk{State: DiskEmpty, Hardware: MatchSame,
			Watched: true}, Etcd{Proc: ProcStopped}, Cluster{}
		s.forget("d")
		for i := range s.Peers {
			s.Peers[i].Healthy, s.Peers[i].State = false, LostQuorum
		}
		tt.edit(&s)
		if got := Fold(s, s.Observation).Warns("quorum"); got != tt.want {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}

// TestDamagedDataOfTheOnlyVoter: there are no others to switch on.
func TestDamagedDataOfTheOnlyVoter(t *testing.T) {
	for _, c := range []struct {
		voters int
		hint   string
	}{{1, "etcd/member/snap/db"}, {3, "power on the other voters"}} {
		s := stopped()
		s.Disk.State, s.Disk.Why, s.Disk.Members = DiskDamaged, "the log was cut short", s.Disk.Members[:c.voters]
		s.peer("b").Alive = false
		if a := Decide(s); a.Do != Hold || !strings.Contains(a.Hint.String(), c.hint) {
			t.Errorf("%d voters: %s, hint %q; want %q", c.voters, a.Do, a.Hint.String(), c.hint)
		}
	}
}

func TestTheOnlyVoterDoesNotSuspectItsOwnPower(t *testing.T) {
	s := voter()
	o := outageSeen(s, Margin{Voters: 1, Spare: -1, Down: []string{s.Self.Name}}, leaderView{})
	if !slices.Equal(o.Hint.Steps, problem.OwnEtcdDown.Remedy().Steps) {
		t.Error(o.Hint.String())
	}
}
