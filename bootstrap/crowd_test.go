package bootstrap

import "testing"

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
