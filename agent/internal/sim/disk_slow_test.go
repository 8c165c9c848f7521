package sim

import (
	"testing"
	"time"

	"muster/bootstrap"
)

// TestSlowCopy lets a copy last longer than any limit on a learner that shows no progress.
func TestSlowCopy(t *testing.T) {
	s := faulty(3, 3, Fault{At: 20 * time.Second, Kind: SlowCopy, Board: 1, N: 12 * 60, For: 15 * time.Minute},
		Fault{At: 21 * time.Second, Kind: Wipe, Board: 1, For: 5 * time.Second})
	if r := replayed(t, s); r.Rows[bootstrap.SeatPromote] == 0 || r.Rows[bootstrap.SeatStalled] > 0 ||
		r.Rows[bootstrap.LostQuorum] > 0 {
		t.Errorf("want a learner that is left to finish; the rows were %v", r.Rows)
	}
}
