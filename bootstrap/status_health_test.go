package bootstrap

import (
	"testing"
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
		{"it waits for the restart lock", func(p *Peer) { p.State = RestartAsked }, Busy},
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
			t.Errorf("status_health.go has to say how a board is doing in row %s, and this test as well", row)
		}
	}
}
