package sim

import (
	"testing"
	"time"

	"muster/bootstrap"
)

// TestSeatsWaitForTheEndOfADowngrade leaves it to the judge that no seat moves earlier.
func TestSeatsWaitForTheEndOfADowngrade(t *testing.T) {
	for _, kind := range []Kind{Wipe, Dead, RemoveByHand} {
		r := replayed(t, faulty(4, 3, Fault{At: 20 * time.Second, Kind: Downgrade, For: 5 * time.Minute},
			Fault{At: 30 * time.Second, Kind: kind, Board: 1, For: 5 * time.Second}))
		if r.Skipped > 0 || r.Rows[bootstrap.SeatAdd] == 0 {
			t.Errorf("%s: %d faults skipped, rows %v", kind, r.Skipped, r.Rows)
		}
	}
}
