package bootstrap

import (
	"testing"
	"time"
)

func TestMargin(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit edit
		say  string
	}{
		{"three voters", same, "tolerates the loss of 1 voter"},
		{"three voters, seen by one that follows", followed, "tolerates the loss of 1 voter"},
		{"one is off", absent("b"), "cannot tolerate the loss of another voter"},
		{"one is off, seen by one that follows", func(s *State) { followed(s); absent("b")(s) },
			"cannot tolerate the loss of another voter"},
		{"the board is on, and raft does not hear of it", func(s *State) { s.Etcd.Progress[1].Active = false },
			"cannot tolerate the loss of another voter"},
		{"one that nobody has told of may be well", func(s *State) {
			followed(s)
			s.peer("b").Member = ""
			s.peer("c").Alive = false
		}, "fault tolerance unknown: cannot determine the state of etcd on b"},
		{"two are off", func(s *State) { leaderless(s); absent("b", "c")(s) },
			"writes have stopped on this board: b or c must come back"},
		{"the leader has just been lost", leaderless,
			"writes have stopped on this board: the online voters have no leader"},
		{"all are on, and no leader is found", func(s *State) { leaderless(s); givenUp(s) },
			"writes have stopped: the online voters have no leader"},
		{"the quota is reached", func(s *State) { s.Etcd.Alarms = AlarmSpace },
			"writes have stopped: the cluster refuses all writes"},
		{"a single voter", func(s *State) { s.Cluster.Members = s.Cluster.Members[:1] },
			"cannot tolerate the loss of its only voter"},
		{"nothing is known", func(s *State) { *s = State{Now: t0} }, "fault tolerance unknown"},
	} {
		s := voter()
		tt.edit(&s)
		if got := Forecast(Fold(s, s.Observation)).Margin.String(); got != tt.say {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.say)
		}
	}
}

func TestTakesWritesIsKnownWhileAQuorumAnswers(t *testing.T) {
	for _, tt := range []struct {
		name       string
		edit       edit
		yes, known bool
	}{
		{"all is well", same, true, true},
		{"no leader is found", leaderless, false, true},
		{"the leader is lost, and the metadata is not outdated yet", func(s *State) {
			s.Etcd.Quorum, s.Cluster.AsOf = QuorumLost, t0.Add(-3*time.Second)
			s.Peers[0].Healthy = true
		}, true, false},
		{"the quota is reached", func(s *State) { s.Etcd.Alarms = AlarmSpace }, false, true},
		{"no quorum has answered lately", func(s *State) { s.Cluster.AsOf = t0.Add(-time.Minute) }, true, false},
	} {
		s := voter()
		tt.edit(&s)
		if yes, known := TakesWrites(Fold(s, s.Observation)); known != tt.known || known && yes != tt.yes {
			t.Errorf("%s: %t, known %t", tt.name, yes, known)
		}
	}
}

// TestMarginAsAStandbySeesIt: it has no data, and knows its cluster by the plan.
func TestMarginAsAStandbySeesIt(t *testing.T) {
	s := voter()
	s.Self.ID, s.Self.Life, s.Disk, s.Etcd = "e", "e1", Disk{State: DiskEmpty, Watched: true}, Etcd{Proc: ProcStopped}
	s.Peers = append(s.Peers, with(peer("a", 1), holding(planID())))
	if got := Forecast(s).Margin; got.Voters != 3 || got.Spare != 1 || got.Down != nil || got.Unsure != nil {
		t.Errorf("%+v", got)
	}
}
