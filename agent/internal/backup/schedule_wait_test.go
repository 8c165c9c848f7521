package backup

import (
	"os"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestWaitOutlivesTheAgent(t *testing.T) {
	const minute = time.Minute
	set, unset := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC), time.Unix(0, 0)
	for name, tt := range map[string]struct {
		wall   time.Time
		reboot bool
		want   time.Duration // after three runs of two minutes
	}{
		"the agent restarts":      {unset, false, 4 * minute},
		"the board reboots":       {set, true, minute},
		"a board without a clock": {unset, true, 7 * minute}, // only the minute of each boot is certain
	} {
		b := newTestBoard(t, "a", tt.wall)
		for range 3 {
			b.waitLeft(10*minute, 0, b.now)
			if err := b.save(b.now); err != nil {
				t.Fatal(err)
			}
			if b.pass(2 * minute); tt.reboot {
				b.now = instant{b.now.Boot + "+", minute, b.now.Wall.Add(minute)}
			}
			b.wait = wait{}
			b.open(b.path, zerolog.Nop())
		}
		if left := b.waitLeft(10*minute, 0, b.now); left != tt.want {
			t.Errorf("%s: %v left, want %v", name, left, tt.want)
		}
		b.endWait()
		b.reboot(t, b.now.Wall)
		if left := b.waitLeft(10*minute, 0, b.now); left != 10*minute {
			t.Errorf("%s: %v left of the next wait", name, left)
		}
	}
}

func TestWaitIsWrittenOnce(t *testing.T) {
	b := newTestBoard(t, "a", time.Unix(0, 0))
	writes := 0
	for running := time.Duration(0); running < time.Hour; running += time.Minute {
		// The data is unchanged, so no snapshot follows.
		left := b.waitLeft(10*time.Minute, running, b.now)
		if err := b.save(b.now); err != nil {
			t.Fatal(err)
		}
		if left <= 0 {
			b.endWait()
		}
		if os.Remove(b.path) == nil {
			writes++
		}
		b.pass(time.Minute)
	}
	if writes != 2 {
		t.Errorf("%d writes, want one for the wait and one for its end", writes)
	}
}
