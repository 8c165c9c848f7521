package bootstrap

import (
	"slices"
	"testing"
	"time"
)

// absent takes a voter's board away, as the leader sees it.
func absent(boards ...string) edit {
	return func(s *State) {
		for _, b := range boards {
			s.peer(b).Alive = false
			for i := range s.Etcd.Progress {
				if s.Etcd.Progress[i].Member == memberID(b) {
					s.Etcd.Progress[i].Active = false
				}
			}
		}
	}
}

// followed makes another board the leader.
func followed(s *State) { s.Etcd.Leader, s.Etcd.Progress = false, nil }

// leaderless takes the leader from all members.
func leaderless(s *State) {
	followed(s)
	s.Etcd.Quorum, s.Cluster = QuorumLost, Cluster{}
	s.peer("b").Healthy, s.peer("c").Healthy = false, false
}

// givenUp lets the other voters report that they have lacked a leader for long.
func givenUp(s *State) {
	for i, p := range s.Peers {
		if p.runs() {
			s.Peers[i].State = LostQuorum
		}
	}
}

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
		}, "fault tolerance unknown: this board has no information about b"},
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
		{"nothing is known", func(s *State) { *s = State{Observation: Observation{Now: t0}} }, "fault tolerance unknown"},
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
		{"the leader is lost, and the badges are not outdated yet", func(s *State) {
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
		{"a free seat", profiled(5), []Step{{What: "d will be added as a voter"}}},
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
	if got := Forecast(learning()).Next; len(got) != 1 || got[0].What != "d will become a voter once it has caught up" {
		t.Errorf("a learner: %v", got)
	}
	// Until its etcd has told its name to the others, only the seat tells whose member it is.
	for _, of := range []string{"a", "d"} {
		s := learning()
		s.peer("d").Member = ""
		s.peer("b").Seat = Seat{Member: "99", Life: of + "1"}
		if got := Forecast(s).Next; len(got) != 1 || got[0].What != of+" will become a voter once it has caught up" {
			t.Errorf("a learner that has not started, on %s: %v", of, got)
		}
	}
}

func TestStanding(t *testing.T) {
	leads := with(peer("b", 2), holding(planID()))
	for _, tt := range []struct {
		name string
		edit func(*Peer)
		want Standing
	}{
		{"a voter", func(p *Peer) { p.State = Restart }, Well},
		{"the leader at work", func(p *Peer) { p.State = SeatReplace }, Well},
		{"a voter without a leader", func(p *Peer) { p.State, p.Healthy = Restart, false }, Busy},
		{"after long", func(p *Peer) { p.State, p.Healthy = LostQuorum, false }, Wrong},
		{"a standby", func(p *Peer) { p.State, p.Role, p.Healthy = JoinStandby, "standby", false }, Well},
		{"it waits for its turn", func(p *Peer) { p.State = RestartAsked }, Busy},
		{"it has left", func(p *Peer) { p.State, p.Role = Leave, "none" }, Well},
		{"it makes room ahead of time", func(p *Peer) { p.State = SpaceTight }, Well},
		{"live data fills the quota", func(p *Peer) { p.State, p.Space = SpaceFull, SignFilled }, Wrong},
		{"of a newer version", func(p *Peer) { p.State = "something/new" }, Busy},
		{"off", func(p *Peer) { p.State, p.Alive = Restart, false }, Gone},
	} {
		p := leads
		tt.edit(&p)
		if got := StandingOf(p); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.name, got, tt.want)
		}
	}
}

// TestEveryRowHasItsStanding asks of each new row how a board without a seat is doing that is in it.
func TestEveryRowHasItsStanding(t *testing.T) {
	standings := map[Standing][]Row{
		Wrong: {NoProfile, NoAddress, NoDisk, FoundTooMany, StaleData, Clone, Twin, Damaged, DiskOlder, Forked, DiskFull,
			DiskReadOnly, DiskHangs, LostQuorum, TwoClusters, NewerVersion, EtcdVersion, Corrupt},
		Busy: {FoundAgreed, FoundAgreeing, FoundWaiting, JoinSeated, SeatAdd, SeatPromote, SeatStalled, SeatReplace,
			SeatFlapping,
			SeatSurplus, SeatBetter, Restart, RestartAsked, Moved, MovedAll, Removed, Reflashed, Recover, Resume,
			Rotate, Late, SpaceTight, SpaceLoose, SpaceFull, LeaderCongested, LeaderLossy},
		Well: {JoinStandby, PlanKnowsMeNot, FoundNever, Leave},
	}
	judged := map[Row]bool{}
	for want, rows := range standings {
		for _, row := range rows {
			judged[row] = true
			if got := StandingOf(Peer{Alive: true, Role: "none", State: row}); got != want {
				t.Errorf("%s: %s, want %s", row, got, want)
			}
		}
	}
	for _, row := range Rows() {
		if !judged[row] {
			t.Errorf("health.go has to say how a board is doing in row %s, and this test as well", row)
		}
	}
}
