package bootstrap

import "testing"

func TestStanding(t *testing.T) {
	leads := with(peer("b", 2), holding(planID()))
	for _, tt := range []struct {
		name string
		edit func(*Peer)
		want Standing
	}{
		{"a voter", func(p *Peer) { p.State = Restart }, Well},
		{"the steward at work", func(p *Peer) { p.State = SeatReplace }, Well},
		{"a voter without a leader", func(p *Peer) { p.State, p.Healthy = Restart, false }, Busy},
		{"after long", func(p *Peer) { p.State, p.Healthy = LostQuorum, false }, Wrong},
		{"a standby", func(p *Peer) { p.State, p.Role, p.Healthy = JoinStandby, "standby", false }, Well},
		{"it waits for its turn", func(p *Peer) { p.State = RestartAsked }, Busy},
		{"it has left", func(p *Peer) { p.State, p.Role = Leave, "none" }, Well},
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
			DiskReadOnly, LostQuorum, TwoClusters, NewerVersion, EtcdVersion},
		Busy: {FoundAgreed, FoundAgreeing, FoundWaiting, JoinSeated, SeatAdd, SeatPromote, SeatStalled, SeatReplace,
			SeatSurplus, SeatBetter, Restart, RestartAsked, Moved, MovedAll, Removed, Reflashed, Recover, Resume,
			Rotate, Late},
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
			t.Errorf("standing.go has to say how a board is doing in row %s, and this test as well", row)
		}
	}
}
