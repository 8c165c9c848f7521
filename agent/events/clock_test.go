package events

import (
	"testing"
	"time"

	"muster/agent/control"
)

// TestTimesAreThoseOfTheLastClock: it may have been set long after an event.
func TestTimesAreThoseOfTheLastClock(t *testing.T) {
	noon := time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)
	at := func(s int) time.Time { return noon.Add(time.Duration(s) * time.Second) }
	never := time.Unix(7, 0).UTC()
	events := []control.Event{
		{Run: "version before", At: at(-900)}, // did not tell for how long the board had been on
		{Run: "version before", At: at(-800)},
		{Run: "set later", At: never, Up: 7},
		{Run: "set later", At: at(-600), Up: 107},
		{Run: "never set", At: never, Up: 7},
		{Run: "now", At: never, Up: 7},
		{Run: "now", At: at(1), Up: 60}, // a second late
	}
	want := []time.Time{at(-900), at(-800), at(-700), at(-600), never, at(-53), at(1)}
	correctTimes(events, "now", at(-60))
	for i, e := range events {
		if !e.At.Equal(want[i]) {
			t.Errorf("event %d: %v, want %v", i, e.At, want[i])
		}
	}
}
