package sim

import (
	"testing"
	"time"

	"muster/bootstrap"
)

// TestOutOfMemoryOnEveryVoter: the kills cost no seat, and the fleet comes to rest with its warnings.
func TestOutOfMemoryOnEveryVoter(t *testing.T) {
	var kills []Fault
	for n := range 6 {
		kills = append(kills, Fault{At: time.Duration(20+10*n) * time.Second, Kind: OutOfMemory, Board: n % 3})
	}
	if r := replayed(t, faulty(3, 3, kills...)); r.Rows[bootstrap.Restart] == 0 || r.Rows[bootstrap.SeatReplace] > 0 {
		t.Errorf("want restarts only; the rows were %v", r.Rows)
	}
}
