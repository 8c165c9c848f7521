package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// kinds are the names of the warnings that stand.
func kinds(s State) []string {
	var names []string
	for _, w := range s.Warnings {
		names = append(names, w.ID)
	}
	return names
}

// after folds the same facts again, some time later.
func after(s State, d time.Duration) State {
	o := s.Observation
	o.Now = o.Now.Add(d)
	o.Cluster.AsOf = o.Now
	return Fold(s, o)
}

// TestWhyIsNeverAllWellBesideAWarning holds what an owner reads first against what is wrong.
func TestWhyIsNeverAllWellBesideAWarning(t *testing.T) {
	slow := problem.Problem{ID: "disk/slow", Brief: "this board's disk is slow", Fault: "the disk of this board is slow: it takes 150 ms"}
	for _, tt := range []struct {
		name  string
		state func() State
		edit  edit
		say   string // its end
	}{
		{"nothing is wrong", voter, same, "the cluster has a quorum"},
		{"a follower", voter, func(s *State) { s.Etcd.Leader, s.Etcd.Alarms = false, AlarmSpace },
			"the cluster has a quorum. Warning: the cluster refuses all writes"},
		{"a standby", seatedBoard, func(s *State) {
			s.peer("b").Seat, s.peer("b").Alarms = Seat{}, AlarmSpace
		}, "Warning: the cluster refuses all writes"},
		{"two of one kind are one", voter, func(s *State) { s.peer("b").Alarms = AlarmSpace | AlarmCorrupt },
			"quorum. Warning: the cluster refuses all writes"},
		{"what is wrong with the machine", voter,
			func(s *State) { s.Etcd.Leader, s.Etcd.Alarms, s.Local = false, AlarmSpace, []problem.Problem{slow} },
			". Warning: the cluster refuses all writes, and this board's disk is slow"},
		{"one that waits says for what", voter,
			func(s *State) {
				s.Etcd.Quorum, s.Local = QuorumLost, []problem.Problem{slow}
				s.peer("b").Alive = false
			},
			"waiting for a leader"},
	} {
		s := tt.state()
		tt.edit(&s)
		if a := Decide(Fold(s, s.Observation)); !strings.HasSuffix(a.Why, tt.say) {
			t.Errorf("%s: %q, want …%q", tt.name, a.Why, tt.say)
		}
	}
}

// TestNothingIsWrongWhereNothingIsKnown: a board begins without a profile, a plan or an address.
func TestNothingIsWrongWhereNothingIsKnown(t *testing.T) {
	if s := after(Fold(State{}, Observation{Now: t0}), time.Hour); s.Warnings != nil {
		t.Errorf("%v", s.Warnings)
	}
}

// TestWarningsComeInOrder: the gravest first, whatever found it.
func TestWarningsComeInOrder(t *testing.T) {
	s := voter()
	s.Local, s.Etcd.Alarms = []problem.Problem{{ID: "disk/slow"}}, AlarmSpace
	if got := kinds(Fold(s, s.Observation)); !slices.Equal(got, []string{"alarm/space", "disk/slow"}) {
		t.Errorf("%q", got)
	}
}

func TestAlarms(t *testing.T) {
	alarmed := func(p *Peer) { p.Alarms = AlarmSpace }
	for _, row := range []struct {
		name  string
		state func() State
		edit  func(*State)
		want  []string // a part of each
	}{
		{"none", voter, func(*State) {}, nil},
		{"a database at its quota", voter, func(s *State) { s.Etcd.Alarms = AlarmSpace }, []string{"NOSPACE"}},
		{"different data", voter, func(s *State) { s.Etcd.Alarms = AlarmCorrupt }, []string{"CORRUPT"}},
		{"the member is named", voter, func(s *State) { s.Etcd.Alarms, s.Etcd.AlarmOf = AlarmCorrupt, memberID("b") },
			[]string{"CORRUPT alarm for member b:"}},
		{"one that no list names", voter, func(s *State) { s.peer("b").Alarms, s.peer("b").AlarmOf = AlarmSpace, "77" },
			[]string{"NOSPACE alarm for member 77:"}},
		{"both", voter, func(s *State) { s.Etcd.Alarms = AlarmSpace | AlarmCorrupt }, []string{"NOSPACE", "CORRUPT"}},
		{"a peer's word and its own are one", voter,
			func(s *State) { s.Etcd.Alarms = AlarmSpace; alarmed(s.peer("b")) }, []string{"NOSPACE"}},
		{"a peer's word", voter, func(s *State) { alarmed(s.peer("b")) }, []string{"NOSPACE"}},
		{"a dead peer's", voter, func(s *State) { alarmed(s.peer("b")); s.peer("b").Alive = false }, nil},
		{"one whose etcd does not work", voter, func(s *State) { alarmed(s.peer("b")); s.peer("b").Healthy = false },
			nil},
		{"another cluster's", voter, func(s *State) { alarmed(s.peer("b")); s.peer("b").Cluster = "77" }, nil},
		{"a standby says it too", seatedBoard, func(s *State) { alarmed(s.peer("b")) }, []string{"NOSPACE"}},
		{"a board that knows no cluster", empty, func(s *State) {
			s.Peers = []Peer{with(peer("b", 2), func(p *Peer) { p.Healthy = true; alarmed(p) })}
		}, nil},
		{"without a plan", voter, func(s *State) { s.Plan = nil; alarmed(s.peer("b")) }, []string{"NOSPACE"}},
		{"what a newer board may say", voter, func(s *State) { s.peer("b").Alarms = 1 << 9 }, nil},
	} {
		s := row.state()
		row.edit(&s)
		got := append(spaceAlarm(s), corruptAlarm(s)...)
		ok := len(got) == len(row.want)
		for i := 0; ok && i < len(got); i++ {
			ok = strings.Contains(got[i].Text(), row.want[i]) && strings.Contains(got[i].Text(), "agent etcdctl")
		}
		if !ok {
			t.Errorf("%s: %v, want %v", row.name, got, row.want)
		}
	}
}

// TestRefusedIsSaid: of a change through the quorum, and of nothing else.
func TestRefusedIsSaid(t *testing.T) {
	s := leaving()
	s.Refused = "member b: leadership is another member's"
	if a := Decide(s); a.Do != Transfer || !strings.HasSuffix(a.Why, ". etcd refused the request: "+s.Refused) {
		t.Errorf("%+v", a)
	}
	s = voter()
	s.Refused = "member b: leadership is another member's"
	if a := Decide(s); a.Do != Wait || strings.Contains(a.Why, "refused") {
		t.Errorf("%+v", a)
	}
}
