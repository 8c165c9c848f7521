package bootstrap

import (
	"testing"
	"time"
)

// An election turns all standbys from one row to the other and back.
func TestACrowdsBadgesOutlastAnElection(t *testing.T) {
	for _, c := range []struct {
		boards    int
		row, want Row
	}{
		{Crowd, PlanKnowsMeNot, PlanKnowsMeNot},
		{Crowd, FoundAgreeing, FoundAgreeing},
		{Crowd + 1, PlanKnowsMeNot, JoinStandby},
		{Crowd + 1, FoundAgreeing, FoundWaiting},
		{Crowd + 1, DiskFull, DiskFull},
	} {
		s := seenFrom("e")
		s.Row, s.Want.Boards = c.row, c.boards
		if got := Badge(s, Own{Self: s.Self, Want: s.Want, Disk: s.Disk}).State; got != c.want {
			t.Errorf("one of %d boards in %s shows %s, want %s", c.boards, c.row, got, c.want)
		}
	}
}

// A crowd probes less often, so a board's own past address stays alive in gossip for longer.
func TestACrowdsBoardWaitsLongerBeforeItCountsAsACopy(t *testing.T) {
	for _, c := range []struct {
		boards     int
		seen       time.Duration
		copy, twin bool
	}{
		{Crowd, 15 * time.Second, true, false},
		{Crowd, 20 * time.Second, true, true},
		{Crowd + 1, 59 * time.Second, false, false},
		{Crowd + 1, time.Minute, true, false},
		{Crowd + 1, 80 * time.Second, true, true},
	} {
		s := seenFrom("e")
		s.Want.Boards, s.Disk.Hardware, s.Shadow, s.Shadowed = c.boards, MatchLikely, "10.0.0.7", s.Now.Add(-c.seen)
		if s = s.recognise(State{}); s.Copied != c.copy || s.twinConfirmed() != c.twin {
			t.Errorf("one of %d boards sees its ID for %v: a copy: %v; a twin: %v", c.boards, c.seen, s.Copied,
				s.twinConfirmed())
		}
	}
}
