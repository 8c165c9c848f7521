package page

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
)

// The timeline is built from this board's events, and covers as much of the last 24 hours as they do. Periods in which
// its agent did not run are shown as unknown.

const (
	day = 24 * time.Hour
	// columns is the timeline's resolution, about a pixel each on a phone.
	columns = 288
	// unknown is the state during a period that this board did not observe.
	unknown = "unknown"
	// unanswered is the state of writes while this board, which knew it before, reaches no quorum.
	unanswered = "unanswered"
	// gap is how an unknown period is drawn if the text mentions it.
	gap = "gap"
	// detection allows for the time that the other boards take to notice that one has lost power, which is longest when
	// several fail together. A gap that begins too early is better than a healthy bar that is wrong.
	detection = 20 * time.Second
	// maxStrips limits the strips for boards.
	maxStrips = 12
	// together is the time within which boards behind one failed switch are all detected as gone.
	together = 2 * time.Minute
)

// span is a period with one unchanged state.
type span struct {
	From, To time.Time
	What     string // yes, no or unanswered; well, wrong, gone or left; unknown
}

// timeline is the page's section on the past.
type timeline struct {
	Title  string
	Start  string // the labels of the time axis, which ends now
	Middle string
	Strips []strip // first the cluster's, then those of boards that had trouble, most recent first
}

// period is the time that a timeline covers.
type period struct {
	from, now time.Time
	cuts      []time.Time // the ends of the runs that did not stop cleanly
}

// strip is the timeline of the cluster, or of a group of boards with the same history.
type strip struct {
	Name, Text    string
	Bars          []bar
	LeaderChanges []int // columns in which the leader changed
}

// bar is a span as it is drawn, in columns.
type bar struct {
	X, Width int
	What     string
}

// lastDay builds the timeline from a board's events. It returns nil if they cover no time.
func lastDay(events []control.Event, now time.Time) *timeline {
	runs := runsOf(byLatestName(events), now)
	p := covered(runs, now)
	if !p.from.Before(now) {
		return nil
	}
	for _, r := range runs[:len(runs)-1] {
		if !slices.ContainsFunc(r.events, func(e control.Event) bool { return e.Kind == "agent" && e.Name == "ended" }) {
			p.cuts = append(p.cuts, r.end)
		}
	}
	writes := p.spans(runs, "writes")
	s := strip{Name: "Writes", Bars: p.bars(writes), Text: p.incidents(writes)}
	changes, leader := p.leaders(runs)
	for _, at := range changes {
		s.LeaderChanges = append(s.LeaderChanges, min(p.column(at), columns-1))
	}
	s.Text += p.leaderWords(changes, leader)
	return &timeline{Title: p.title(), Start: p.tick(p.from), Middle: p.tick(p.from.Add(now.Sub(p.from) / 2)),
		Strips: append([]strip{s}, p.boards(runs)...)}
}

// byLatestName gives all events about a board the name in the last of them, so that a renamed board has one strip.
func byLatestName(events []control.Event) []control.Event {
	events, names := slices.Clone(events), map[string]string{}
	for i, e := range slices.Backward(events) {
		if e.BoardID != "" {
			names[e.BoardID] = cmp.Or(names[e.BoardID], e.Name)
			events[i].Name = names[e.BoardID]
		}
	}
	return events
}

// covered begins with the first run that reaches into the last day.
func covered(runs []run, now time.Time) period {
	dayAgo := now.Add(-day)
	for _, r := range runs {
		if begun := r.events[0].At; begun.After(dayAgo) {
			return period{from: begun, now: now}
		} else if r.end.After(dayAgo) {
			return period{from: dayAgo, now: now}
		}
	}
	return period{from: now, now: now}
}

// run holds the events of one agent process, and the last time at which that process is known to have run.
type run struct {
	events []control.Event
	end    time.Time
}

// lastSeenBefore returns until when the other boards had contact with the run before this one, or the zero time.
func (r run) lastSeenBefore() time.Time {
	i := slices.IndexFunc(r.events, func(e control.Event) bool { return e.Kind == "agent" && e.Name == "missed" })
	if i < 0 {
		return time.Time{}
	}
	return r.events[i].At.Add(-r.events[i].Lasted() - detection)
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
		} else if len(runs) > 0 && runs[len(runs)-1].events[0].Number == events[end].Number {
			if seen := runs[len(runs)-1].lastSeenBefore(); seen.After(r.end) && seen.Before(next) {
				r.end = seen
			}
		}
		if !r.end.After(next) && !r.events[0].At.After(r.end) {
			runs, next = append(runs, r), r.events[0].At
		}
		end = first
	}
	slices.Reverse(runs)
	return runs
}

// spans returns one subject's states, without gaps.
func (p period) spans(runs []run, subject string) []span {
	var all []span
	at := p.from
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
		if (last == usual || last == "left") && r.events[0].Kind == "agent" {
			what = last // no event of this run is missing
		}
		for _, e := range r.events {
			if e.Subject() != subject {
				continue
			}
			// A state that a run detects soon after its start may have held before.
			since := e.At.Add(-e.Lasted())
			if since.Sub(begun) <= e.Lasted()/2 {
				what = unknown
			}
			add(since, what)
			switch {
			case subject != "writes":
				what = cmp.Or(e.Cause, e.Kind)
			case e.Name == unknown && what != unknown:
				what = unanswered
			default:
				what = e.Name
			}
			last = what
		}
		add(r.end, what)
	}
	add(p.now, unknown)
	return all
}

// leaders returns the times at which the leader changed, and the last leader.
func (p period) leaders(runs []run) (changes []time.Time, leader string) {
	id := ""
	for _, r := range runs {
		for _, e := range r.events {
			if e.Kind != "leader" {
				continue
			}
			changed := leader != "" && leader != e.Name
			if id != "" && e.LeaderID != "" {
				changed = id != e.LeaderID // a board may be renamed
			}
			if changed && e.At.After(p.from) {
				changes = append(changes, e.At.Add(-e.Lasted()))
			}
			leader, id = e.Name, e.LeaderID
		}
	}
	return changes, leader
}

// boards returns the strips of the boards of which there is news.
func (p period) boards(runs []run) []strip {
	type boardHistory struct {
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
	var histories []boardHistory
	for _, subject := range slices.Compact(subjects) {
		f := boardHistory{[]string{strings.TrimPrefix(subject, "board ")}, p.spans(runs, subject)}
		if !p.news(f.spans) {
			continue
		}
		if i := slices.IndexFunc(histories, func(o boardHistory) bool { return alike(o.spans, f.spans) }); i >= 0 {
			histories[i].names = append(histories[i].names, f.names...)
		} else {
			histories = append(histories, f)
		}
	}
	slices.SortStableFunc(histories, func(a, b boardHistory) int {
		return b.spans[len(b.spans)-1].From.Compare(a.spans[len(a.spans)-1].From)
	})
	var strips []strip
	for _, f := range histories[:min(len(histories), maxStrips)] {
		strips = append(strips, strip{Name: list(f.names), Text: p.incidents(f.spans), Bars: p.bars(f.spans)})
	}
	if len(histories) > maxStrips {
		strips = append(strips, strip{Name: "Other boards", Text: "`agent events` lists what happened to them."})
	}
	return strips
}

// news reports whether a board was in trouble, unless it has been in the same trouble for more than a day.
func (p period) news(spans []span) bool {
	known := slices.DeleteFunc(slices.Clone(spans), func(s span) bool { return s.What == unknown })
	if len(known) == 0 {
		return false
	}
	first := known[0]
	return first.What != "well" && first.From.After(p.now.Add(-day)) ||
		slices.ContainsFunc(known, func(s span) bool { return s.What != first.What })
}

// troubled returns the spans in which something is known to have been wrong.
func troubled(spans []span) []span {
	return slices.DeleteFunc(slices.Clone(spans), func(s span) bool {
		return s.What == unknown || s.What == "well" || s.What == "yes"
	})
}

func alike(a, b []span) bool {
	return slices.EqualFunc(troubled(a), troubled(b), func(x, y span) bool {
		return x.What == y.What && x.From.Sub(y.From).Abs() < together && x.To.Sub(y.To).Abs() < together
	})
}

// column returns the distance of a time from the left edge.
func (p period) column(at time.Time) int {
	return min(max(int(columns*at.Sub(p.from)/p.now.Sub(p.from)), 0), columns)
}

// bars gives every span a column at least, so that a short outage shows.
func (p period) bars(spans []span) []bar {
	var all []bar
	for _, s := range spans {
		x := min(p.column(s.From), columns-1)
		if p.isGap(s) {
			s.What = gap
		}
		all = append(all, bar{x, max(p.column(s.To)-x, 1), s.What})
	}
	return all
}
