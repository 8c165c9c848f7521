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
// A board's ID follows its name after a slash, and so does the cause of a kind.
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
		e := control.Event{Number: uint64(len(events) + 1), Run: run, Kind: kind}
		e.Kind, e.Cause, _ = strings.Cut(kind, "/")
		e.Name, e.BoardID, _ = strings.Cut(name, "/")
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
		{"nothing is kept", "", nil},
		{"a quiet day", `
			3/09:00 a agent started
			3/09:00 a writes yes
			3/09:00 a leader pi-1`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: No interruption seen."}},
		{"a dead board is forgotten", `
			3/09:00 a agent started
			3/09:00 a writes yes
			5/10:00 a gone pi-2
			5/12:00 a well/left pi-2`,
			[]string{"The last 24 hours, from 14:00 yesterday", "Writes: No interruption seen.",
				"pi-2: Out of the fleet since 12:00. Offline for 2 hours at 10:00."}},
		{"a board goes and comes back, another leads, and writes stop meanwhile", `
			3/09:00 a agent started
			3/09:00 a writes yes
			3/09:00 a leader pi-1
			5/10:00 a writes no
			5/10:00 a gone pi-1
			5/10:02 a writes yes
			5/10:02 a leader pi-2
			5/11:30 a well pi-1`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: Stopped on this board for 2 minutes at 10:00. pi-2 became the leader at 10:02.",
				"pi-1: Offline for 1 hour 30 minutes at 10:00."}},
		{"the switch was off, and this board could not tell whether others still wrote", `
			3/09:00 a agent started
			3/09:00 a writes yes
			5/10:00 a writes unknown
			5/10:01 a writes yes`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: This board could not reach a quorum for 1 minute at 10:00."}},
		{"a board is renamed while it is gone", `
			3/09:00 a agent started
			5/10:00 a gone pi-1/b
			5/11:00 a well attic/b`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: No data.",
				"attic: Offline for 1 hour at 10:00."}},
		{"a switch takes many, and they share a strip", `
			3/09:00 a agent started
			5/12:00 a gone pi-3
			5/12:01 a gone pi-4
			5/12:01 a gone pi-5
			5/13:00 a wrong pi-6`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: No data.",
				"pi-6: Has needed attention since 13:00.",
				"pi-3, pi-4, pi-5: Offline since 12:00."}},
		{"the power was off: from the last event on nothing is known", `
			4/09:00 a agent started
			4/09:00 a writes yes
			5/08:00 a warning disk/slow
			5/12:00 b agent started
			5/12:01 b writes yes`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: No data from 08:00 to 12:01, during which this board stopped unexpectedly."}},
		{"what was gone before a start is not known until it is told again", `
			4/09:00 a agent started
			5/08:00 a gone pi-2
			5/09:00 a agent ended
			5/10:00 b agent started
			5/10:02 b gone pi-2`,
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: No data.",
				"pi-2: Offline since 10:02. Offline for 1 hour at 08:00. No data from 09:00 to 10:02."}},
		{"a run whose clock was ahead has no place", `
			5/08:00 a agent started
			5/08:00 a writes no
			5/13:30 a agent ended
			5/12:00 b agent started
			5/12:00 b writes yes`,
			[]string{"The last 2 hours, from 12:00",
				"Writes: No interruption seen."}},
		{"a run whose clock was never set is long ago", `
			1/00:00 a agent started
			1/00:00 a writes yes
			5/12:00 b agent started
			5/12:00 b writes yes`,
			[]string{"The last 2 hours, from 12:00",
				"Writes: No interruption seen."}},
		{"the oldest events are gone", `
			5/12:00 a gone pi-2
			5/13:00 a well pi-2
			5/13:10 a gone pi-2`,
			[]string{"The last 2 hours, from 12:01",
				"Writes: No data.",
				"pi-2: Offline since 13:10. Offline until 13:00."}},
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
			[]string{"The last 24 hours, from 14:00 yesterday",
				"Writes: No data.",
				"pi-2: Offline since 12:00. Offline for 10 minutes at 11:00. Offline for 10 minutes at 10:00. " +
					"2 earlier incidents are not listed."}},
		{"a young fleet has lost its quorum", `
			5/13:48 a agent started
			5/13:48 a writes yes
			5/13:57 a writes no`,
			[]string{"The last 12 minutes, from 13:48", "Writes: Stopped on this board since 13:57."}},
		{"a board goes right after the start", `
			5/13:50 a agent started
			5/13:50 a writes yes
			5/13:50 a gone pi-2`,
			[]string{"The last 10 minutes, from 13:50", "Writes: No interruption seen.", "pi-2: Offline the whole time."}},
		{"a board that went days ago is no news", `
			1/09:00 a agent started
			1/09:00 a writes yes
			2/09:00 a gone pi-2`,
			[]string{"The last 24 hours, from 14:00 yesterday", "Writes: No interruption seen."}},
		{"a restart of the agent is no incident, and yesterday is named", `
			4/18:00 a agent started
			4/18:00 a writes yes
			4/18:00 a leader pi-1
			4/23:00 a writes no
			4/23:01 a writes yes
			4/23:01 a leader pi-2
			5/01:49 a agent ended
			5/01:49 b agent started
			5/01:50 b writes yes
			5/01:50 b leader pi-3`,
			[]string{"The last 20 hours, from 18:00 yesterday", "Writes: Stopped on this board for 1 minute at 23:00 yesterday. " +
				"The leader changed 2 times, most recently to pi-3 at 01:50."}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var got []string
			var strips []strip
			if line := lastDay(toldAs(t, tt.events), now); line != nil {
				got, strips = []string{line.Title + ", from " + line.Start}, line.Strips
			}
			for _, s := range strips {
				got = append(got, s.Name+": "+s.Text)
				end := 0
				for _, b := range s.Bars {
					if b.X > end || b.Width < 1 || b.X+b.Width < end {
						t.Errorf("%s: a gap or a step back in %v", s.Name, s.Bars)
					}
					end = b.X + b.Width
				}
				if end != columns {
					t.Errorf("%s: ends at column %d", s.Name, end)
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("\ngot  %s\nwant %s", strings.Join(got, "\n     "), strings.Join(tt.want, "\n     "))
			}
		})
	}
}

// TestTheTimelineScales: the last quarter of the record is the last quarter of the strip, however long the record is.
func TestTheTimelineScales(t *testing.T) {
	now := time.Date(2026, 5, 5, 14, 0, 0, 0, time.UTC)
	for _, tt := range []struct{ started, stopped, middle string }{
		{"5/13:56", "5/13:59", "13:58:00"}, {"5/10:00", "5/13:00", "12:00"}, {"1/00:00", "5/08:00", "02:00"},
	} {
		line := lastDay(toldAs(t, fmt.Sprintf("%s a agent started\n%[1]s a writes yes\n%s a writes no", tt.started,
			tt.stopped)), now)
		want := []bar{{0, columns * 3 / 4, "yes"}, {columns * 3 / 4, columns / 4, "no"}}
		if got := line.Strips[0].Bars; !slices.Equal(got, want) || line.Middle != tt.middle {
			t.Errorf("since %s: %v around %s, want %v around %s", tt.started, got, line.Middle, want, tt.middle)
		}
	}
}

func TestARenameIsNoChangeOfLeader(t *testing.T) {
	// Each event is NAME/ID; events.jsonl can have some without an ID.
	for told, want := range map[string]int{"pi/a attic/a": 0, "pi/ pi/a attic/a": 0, "pi/a pi/b": 1, "pi/ attic/": 1,
		"pi/a shed/b attic/b": 1} {
		var r run
		for word := range strings.FieldsSeq(told) {
			name, id, _ := strings.Cut(word, "/")
			r.events = append(r.events, control.Event{At: time.Now(), Kind: "leader", Name: name, LeaderID: id})
		}
		changes, leader := period{}.leaders([]run{r})
		if len(changes) != want || leader != r.events[len(r.events)-1].Name {
			t.Errorf("%s: %d changes, last to %s; want %d", told, len(changes), leader, want)
		}
	}
}

func TestAPowerCutIsAGapFromItsTime(t *testing.T) {
	now := time.Date(2026, 5, 5, 14, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		missed float64 // seconds before the restart at 12:01
		want   string
	}{
		"a short cut":                  {30, "No data for 55 seconds at 12:00,"},
		"a long cut":                   {3600, "No data from 11:00 to 12:01,"},
		"missed before the last event": {6 * 3600, "No data from 08:00 to 12:01,"},
	} {
		events := toldAs(t, "4/09:00 a agent started\n4/09:00 a writes yes\n5/08:00 a warning disk/slow\n"+
			"5/12:01 b agent started\n5/12:01 b agent missed\n5/12:01 b writes yes")
		events[4].LastedSeconds, events[5].At = &c.missed, events[5].At.Add(5*time.Second)
		s := lastDay(events, now).Strips[0]
		if !strings.HasPrefix(s.Text, c.want) || !slices.ContainsFunc(s.Bars, func(b bar) bool { return b.What == gap }) {
			t.Errorf("%s: %s %v", name, s.Text, s.Bars)
		}
	}
}

// The events lag behind the status, by a minute on a board with 0.6.0.
func TestTheTimelineEndsLikeTheHeadline(t *testing.T) {
	const quiet = "5/13:00 a agent started\n5/13:00 a writes yes\n"
	const outage = quiet + "5/13:50 a writes no\n5/13:50 a gone pi-2/b\n5/13:50 a gone pi-3\n"
	starting := four()
	starting.Boards[1].Standing = "busy"
	for name, c := range map[string]struct {
		events string
		status control.Status
		want   string // the last bar of each strip
	}{
		"all is well":          {quiet, four(), "Writes yes"},
		"the voters are back":  {outage, four(), "Writes yes; pi-2, pi-3 well"},
		"one is starting":      {outage, starting, "Writes yes; pi-2, pi-3 well"},
		"they have just gone":  {quiet, withoutQuorum(), "Writes no; pi-1 wrong; pi-2, pi-3 gone"},
		"they have gone again": {outage + "5/13:55 a writes yes\n5/13:55 a well pi-2/b\n5/13:55 a well pi-3", withoutQuorum(), "Writes no; pi-1 wrong; pi-2, pi-3 gone"},
	} {
		var got []string
		r := Report{Status: c.status, Events: toldAs(t, c.events), Now: time.Date(2026, 5, 5, 14, 0, 0, 0, time.UTC)}
		for _, s := range r.look().Day.Strips {
			got = append(got, s.Name+" "+s.Bars[len(s.Bars)-1].What)
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: %q, want %s", name, got, c.want)
		}
	}
}
