package bootstrap

import (
	"testing"
	"time"
)

// An election moves all standbys from one row to the other and back.
func TestMetadataOfALargeFleetOutlastsAnElection(t *testing.T) {
	for _, c := range []struct {
		boards    int
		row, want Row
	}{
		{LargeFleet, PlanKnowsMeNot, PlanKnowsMeNot},
		{LargeFleet, FoundAgreeing, FoundAgreeing},
		{LargeFleet + 1, PlanKnowsMeNot, JoinStandby},
		{LargeFleet + 1, FoundAgreeing, FoundWaiting},
		{LargeFleet + 1, DiskFull, DiskFull},
	} {
		s := seenFrom("e")
		s.Row, s.Want.Boards = c.row, c.boards
		if got := Metadata(s, Own{Self: s.Self, Want: s.Want, Disk: s.Disk}).State; got != c.want {
			t.Errorf("one of %d boards in %s shows %s, want %s", c.boards, c.row, got, c.want)
		}
	}
}

// A twin that uses a secret which this board lacks disappears. A large fleet's gossip is slower to bring that secret.
func TestALargeFleetWaitsLongerForAHiddenTwin(t *testing.T) {
	for _, c := range []struct {
		boards int
		gone   time.Duration
		want   bool
	}{{LargeFleet, 14 * time.Second, true}, {LargeFleet, 15 * time.Second, false}, {LargeFleet + 1, 59 * time.Second, true},
		{LargeFleet + 1, time.Minute, false}} {
		s := seenFrom("e")
		s.Want.Boards, s.Parted, s.Secret.Epoch = c.boards, s.Now.Add(-c.gone), Epoch{Secret: formerSecret, Next: rotation1}
		if got := s.duplicateMayBeHidden(); got != c.want {
			t.Errorf("one of %d boards, %v after its twin disappeared: %v", c.boards, c.gone, got)
		}
	}
}
