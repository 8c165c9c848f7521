package events

import (
	"time"

	"muster/agent/control"
	"muster/internal/linux"
)

// clockSet is the difference from which a clock counts as set, and not as a little late.
const clockSet = 2 * time.Second

// uptime is for how long the board has been on, in whole milliseconds; 0 if the kernel does not say.
func uptime() time.Duration { return linux.Uptime().Truncate(time.Millisecond) }

// correctTimes adjusts the times of events, given oldest first, to the last clock reading of the agent process that
// recorded them. A board without a clock battery starts in 1970 or at the time of its shutdown, and learns the real
// time later. run identifies the current process, and booted is the boot time according to the current clock.
func correctTimes(events []control.Event, run string, booted time.Time) {
	for i := len(events) - 1; i >= 0; i-- {
		e := &events[i]
		up := time.Duration(e.Up * float64(time.Second)).Round(time.Millisecond)
		if e.Run != run {
			run, booted = e.Run, e.At.Add(-up)
		}
		if right := booted.Add(up); up > 0 && right.Sub(e.At).Abs() >= clockSet {
			e.At = right.Round(0).Truncate(time.Millisecond)
		}
	}
}
