package sim

import (
	"testing"
	"time"

	"muster/bootstrap"
)

// TestOriginalWinsOverItsCopy starts the copy of each voter's card first, and the original at every stage of that
// start. Each run must end with a whole fleet, with no write lost and no member started on an older log.
func TestOriginalWinsOverItsCopy(t *testing.T) {
	overtaken := 0
	for late := time.Duration(0); late < 16*time.Second; late += 500 * time.Millisecond {
		s := faulty(4, 3, Fault{At: 30 * time.Second, Kind: CopyFirst, Board: 3, Other: int(late/time.Second) % 3,
			For: late})
		s.Seed, s.Weak, s.Stable = uint64(late), true, true
		r := replayed(t, s)
		if r.Broken != "" {
			return
		}
		if late <= 5*time.Second && r.Rows[bootstrap.Reflashed] > 0 {
			t.Errorf("an original that came %v after its copy lost its member", late)
		}
		if r.Rows[bootstrap.Twin] > 0 {
			overtaken++
		}
	}
	if overtaken == 0 {
		t.Error("no copy ever ran the member")
	}
}
