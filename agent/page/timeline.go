package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
)

// The timeline of the last 24 hours is built from this board's events. Periods in which its agent did not run are shown
// as unknown.

const (
	day = 24 * time.Hour
	// column is the timeline's resolution. A day has 288 columns, which fit on a phone.
	column = 5 * time.Minute
	// unknown is the state during a period that this board did not observe.
	unknown = "unknown"
	// maxStrips limits the strips for boards, and maxMentions the incidents that one strip's text lists.
	maxStrips, maxMentions = 12, 3
	// together is the time within which boards behind one failed switch are all detected as gone.
	together = 2 * time.Minute
)

// span is a period with one unchanged state.
type span struct {
	From, To time.Time
	What     string // yes or no; well, wrong or gone; unknown
}

// strip is the timeline of the cluster, or of a group of boards with the same history.
type strip struct {
	Name, Text string
	Bars       []bar
	Marks      []int // columns in which the leader changed
}

// bar is a span as it is drawn, in columns.
type bar struct {
	X, Width int
	What     string
}

// lastDay builds the strips from a board's events: first the cluster's, then those of boards whose state changed, most
// recent first.
func lastDay(events []control.Event, now time.Time) []strip {
	runs := runsOf(events, now)
	writes := spans(runs, "writes", now)
	s := strip{Name: "Writes", Bars: bars(writes, now), Text: words(writes, "yes", now)}
	changes, text := leaders(runs, now)
	for _, at := range changes {
		s.Marks = append(s.Marks, columnOf(at, now))
	}
	s.Text += ". " + text
	return append([]strip{s}, boards(runs, now)...)
}

// run holds the events of one agent process, and the last time at which that process is known to have run.
type run struct {
	events []control.Event
	end    time.Time
}

// runsOf groups events by run; the last run is the current one. A run whose clock was ahead of the next run's cannot be
// placed in time and is left out.
func runsOf(events []control.Event, now time.Time) []run {
	var runs []run
	next := now // when the run after it began
	for end := len(events); end > 0; {
		first := end - 1
		for first > 0 && events[first-1].Run == events[end-1].Run {
			first--
		}
		r := run{events[first:end], events[end-1].At}
		if end == len(events) {
			r.end = now
		}
		if !r.end.After(next) && !r.events[0].At.After(r.end) {
			runs, next = append(runs, r), r.events[0].At
		}
		end = first
	}
	slices.Reverse(runs)
	return runs
}

// spans returns one subject's states over the last day, without gaps.
func spans(runs []run, subject string, now time.Time) []span {
	var all []span
	at := now.Add(-day)
	add := func(to time.Time, what string) {
		switch n := len(all); {
		case !to.After(at):
			return
		case n > 0 && all[n-1].What == what:
			all[n-1].To = to
		default:
			all = append(all, span{at, to, what})
		}
		at = to
	}
	usual := unknown
	if strings.HasPrefix(subject, "board ") {
		usual = "well" // until an event says otherwise
	}
	last := usual
	for _, r := range runs {
		begun := r.events[0].At
		add(begun, unknown)
		what := unknown
		if last == usual && r.events[0].Kind == "agent" {
			what = usual // no event of this run is missing
		}
		for _, e := range r.events {
			if e.Subject() != subject {
				continue
			}
			// A state that a run detects soon after its start is taken to have held from the start.
			if since := e.At.Add(-e.Lasted()); since.Sub(begun) > e.Lasted()/2 {
				add(since, what)
			}
			what = e.Kind
			if subject == "writes" {
				what = e.Name
			}
			last = what
		}
		add(r.end, what)
	}
	add(now, unknown)
	return all
}

// leaders returns the times at which the leader changed, and a sentence that summarizes them.
func leaders(runs []run, now time.Time) (changes []time.Time, text string) {
	leader := ""
	for _, r := range runs {
		for _, e := range r.events {
			if e.Kind == "leader" && leader != e.Name {
				if leader != "" && now.Sub(e.At) < day {
					changes = append(changes, e.At)
				}
				leader = e.Name
			}
		}
	}
	switch n := len(changes); {
	case leader == "":
		return nil, "Which board led is not known here."
	case n == 0:
		return nil, "No change of leader is known."
	case n == 1:
		return changes, fmt.Sprintf("The leader changed once, to %s at %s.", leader, clock(changes[0], now))
	default:
		return changes, fmt.Sprintf("The leader changed %d times, last to %s at %s.", n, leader,
			clock(changes[n-1], now))
	}
}

// boards returns the strips of the boards that were seen in more than one state.
func boards(runs []run, now time.Time) []strip {
	type fate struct {
		names []string
		spans []span
	}
	var subjects []string
	for _, r := range runs {
		for _, e := range r.events {
			if s := e.Subject(); strings.HasPrefix(s, "board ") {
				subjects = append(subjects, s)
			}
		}
	}
	slices.Sort(subjects)
	var fates []fate
	for _, subject := range slices.Compact(subjects) {
		f := fate{[]string{strings.TrimPrefix(subject, "board ")}, spans(runs, subject, now)}
		if !changed(f.spans) {
			continue
		}
		if i := slices.IndexFunc(fates, func(o fate) bool { return alike(o.spans, f.spans) }); i >= 0 {
			fates[i].names = append(fates[i].names, f.names...)
		} else {
			fates = append(fates, f)
		}
	}
	slices.SortStableFunc(fates, func(a, b fate) int {
		return b.spans[len(b.spans)-1].From.Compare(a.spans[len(a.spans)-1].From)
	})
	var strips []strip
	for _, f := range fates[:min(len(fates), maxStrips)] {
		strips = append(strips, strip{Name: list(f.names), Text: words(f.spans, "well", now), Bars: bars(f.spans, now)})
	}
	if n := len(fates) - maxStrips; n > 0 {
		strips = append(strips, strip{Name: "And more", Text: fmt.Sprintf("something happened to %d others; see "+
			"`agent events`", n)})
	}
	return strips
}

func changed(spans []span) bool {
	known := map[string]bool{}
	for _, s := range spans {
		if s.What != unknown {
			known[s.What] = true
		}
	}
	return len(known) > 1
}

func alike(a, b []span) bool {
	return slices.EqualFunc(a, b, func(x, y span) bool {
		return x.What == y.What && x.From.Sub(y.From).Abs() < together
	})
}

// columnOf returns the column of a time within the last day. The last column is still in progress.
func columnOf(at, now time.Time) int {
	last := int(day / column)
	return min(max(last-int(now.Truncate(column).Sub(at.Truncate(column))/column), 0), last)
}

func bars(spans []span, now time.Time) []bar {
	var all []bar
	for _, s := range spans {
		x := columnOf(s.From, now)
		all = append(all, bar{x, columnOf(s.To, now) - x + 1, s.What})
	}
	return all
}

// words describes the spans whose state is not the usual one, most recent first.
func words(spans []span, usual string, now time.Time) string {
	called := map[string]string{unknown: "not known", "wrong": "to look at"}
	var parts []string
	rest := ""
	for _, s := range slices.Backward(spans) {
		what := cmp.Or(called[s.What], s.What)
		switch {
		case s.What == unknown && len(spans) == 1:
			return what
		case len(spans) == 1:
			return what + " all the time"
		case s.What == usual:
			rest = ", else " + usual
		case !s.To.Before(now):
			parts = append(parts, what+" since "+clock(s.From, now))
		case !s.From.After(now.Add(-day)):
			parts = append(parts, what+" until "+clock(s.To, now))
		default:
			parts = append(parts, fmt.Sprintf("%s at %s for %s", what, clock(s.From, now),
				control.Span(s.To.Sub(s.From))))
		}
	}
	if n := len(parts) - maxMentions; n > 0 {
		parts = append(parts[:maxMentions], fmt.Sprintf("%d more before", n))
	}
	return strings.Join(parts, ", ") + rest
}

func clock(at, now time.Time) string { return at.In(now.Location()).Format("15:04") }
