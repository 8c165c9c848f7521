package page

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
)

// toldAs are events as text, one a line: the hour and minute at which it became so, the run, the kind and the name.
func toldAs(t *testing.T, text string) []control.Event {
	t.Helper()
	var events []control.Event
	for line := range strings.Lines(text) {
		var at, run, kind, name string
		if n, _ := fmt.Sscan(line, &at, &run, &kind, &name); n != 4 {
			continue
		}
		clock, err := time.Parse("2 15:04", strings.Replace(at, "/", " ", 1))
		if err != nil {
			t.Fatal(err)
		}
		e := control.Event{Number: uint64(len(events) + 1), Run: run, Kind: kind, Name: name}
		e.At = time.Date(2026, 5, clock.Day(), clock.Hour(), clock.Minute(), 0, 0, time.UTC).Add(e.Lasted())
		events = append(events, e)
	}
	return events
}

// TestTheLastDay is told at 14:00 on the 5th of May.
func TestTheLastDay(t *testing.T) {
	now := time.Date(2026, 5, 5, 14, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		name, events string
		want         []string
	}{
		{"nothing is kept", "", []string{"Writes: not known. Which board led is not known here."}},
		{"a quiet day", `
			3/09:00 a agent started
			3/09:00 a writes yes
			3/09:00 a leader pi-1`,
			[]string{"Writes: yes all the time. No change of leader is known."}},
		{"a board goes and comes back, another leads, and writes stop meanwhile", `
			3/09:00 a agent started
			3/09:00 a writes yes
			3/09:00 a leader pi-1
			5/10:00 a writes no
			5/10:00 a gone pi-1
			5/10:02 a writes yes
			5/10:02 a leader pi-2
			5/11:30 a well pi-1`,
			[]string{"Writes: no at 10:00 for 2m0s, else yes. The leader changed once, to pi-2 at 10:02.",
				"pi-1: gone at 10:00 for 1h30m, else well"}},
		{"a switch takes many, and they share a strip", `
			3/09:00 a agent started
			5/12:00 a gone pi-3
			5/12:01 a gone pi-4
			5/12:01 a gone pi-5
			5/13:00 a wrong pi-6`,
			[]string{"Writes: not known. Which board led is not known here.", "pi-6: to look at since 13:00, else well",
				"pi-3, pi-4, pi-5: gone since 12:00, else well"}},
		{"the power was off: from the last event on nothing is known", `
			4/09:00 a agent started
			4/09:00 a writes yes
			5/08:00 a warning disk/slow
			5/12:00 b agent started
			5/12:01 b writes yes`,
			[]string{"Writes: not known at 08:00 for 4h1m, else yes. Which board led is not known here."}},
		{"what was gone before a start is not known until it is told again", `
			4/09:00 a agent started
			5/08:00 a gone pi-2
			5/09:00 a agent ended
			5/10:00 b agent started
			5/10:02 b gone pi-2`,
			[]string{"Writes: not known. Which board led is not known here.",
				"pi-2: gone since 10:02, not known at 09:00 for 1h2m, gone at 08:00 for 1h0m, else well"}},
		{"a run whose clock was ahead has no place", `
			5/08:00 a agent started
			5/08:00 a writes no
			5/13:30 a agent ended
			5/12:00 b agent started
			5/12:00 b writes yes`,
			[]string{"Writes: not known until 12:00, else yes. Which board led is not known here."}},
		{"a run whose clock was never set is long ago", `
			1/00:00 a agent started
			1/00:00 a writes yes
			5/12:00 b agent started
			5/12:00 b writes yes`,
			[]string{"Writes: not known until 12:00, else yes. Which board led is not known here."}},
		{"the oldest events are gone", `
			5/12:00 a gone pi-2
			5/13:00 a well pi-2
			5/13:10 a gone pi-2`,
			[]string{"Writes: not known. Which board led is not known here.",
				"pi-2: gone since 13:10, gone at 12:01 for 59m0s, not known until 12:01, else well"}},
		{"it comes and goes", `
			3/09:00 a agent started
			5/08:00 a gone pi-2
			5/08:10 a well pi-2
			5/09:00 a gone pi-2
			5/09:10 a well pi-2
			5/10:00 a gone pi-2
			5/10:10 a well pi-2
			5/11:00 a gone pi-2
			5/11:10 a well pi-2
			5/12:00 a gone pi-2`,
			[]string{"Writes: not known. Which board led is not known here.",
				"pi-2: gone since 12:00, gone at 11:00 for 10m0s, gone at 10:00 for 10m0s, 2 more before, " +
					"else well"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var got []string
			for _, s := range lastDay(toldAs(t, tt.events), now) {
				got = append(got, s.Name+": "+s.Text)
				end := 0
				for _, b := range s.Bars {
					if b.X > end || b.Width < 1 || b.X+b.Width < end {
						t.Errorf("%s: a gap or a step back in %v", s.Name, s.Bars)
					}
					end = b.X + b.Width
				}
				if end != int(day/column)+1 {
					t.Errorf("%s: ends at column %d", s.Name, end)
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("\ngot  %s\nwant %s", strings.Join(got, "\n     "), strings.Join(tt.want, "\n     "))
			}
		})
	}
}
