package agent

import (
	"cmp"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
)

// fleetEvents debounces events about the fleet. Both maps are keyed by subjectOf.
type fleetEvents struct {
	reported map[string]string
	pending  map[string]pendingEvent
}

// pendingEvent is a change that has not lasted long enough to be reported.
type pendingEvent struct {
	what  string
	since time.Time
}

// subjectOf returns an event's subject, and its state. A board counts by its ID, because it may be renamed.
func subjectOf(e control.Event) (about, what string) {
	if e.Kind == "writes" || e.Kind == "leader" {
		return e.Kind, e.Name
	}
	return cmp.Or(e.BoardID, e.Subject()), cmp.Or(e.Cause, e.Kind)
}

// resumeFleetEvents restores the state from the events of earlier runs. Problems that were open then are reported
// again, because they went unobserved in between.
func resumeFleetEvents(events []control.Event) fleetEvents {
	s := fleetEvents{map[string]string{}, map[string]pendingEvent{}}
	for _, e := range events {
		if e.Subject() == "" {
			continue
		}
		about, _ := subjectOf(e)
		delete(s.reported, e.Subject())
		if s.reported[about] = e.Cause; e.Kind == string(bootstrap.Well) && e.Cause == "" {
			delete(s.reported, about)
		}
	}
	return s
}

// news returns the events in seen that differ from the last report and have lasted long enough. A healthy board is
// reported only after an earlier problem, and a busy one never.
func (fe fleetEvents) news(now time.Time, seen []control.Event) []control.Event {
	var news []control.Event
	for _, e := range seen {
		about, what := subjectOf(e)
		if open, byName := fe.reported[e.Subject()]; byName && e.BoardID != "" { // stored in events.jsonl without an ID
			fe.reported[about] = open
			delete(fe.reported, e.Subject())
		}
		told, ever := fe.reported[about]
		if told == what || e.Kind == string(bootstrap.Busy) || !ever && e.Kind == string(bootstrap.Well) {
			delete(fe.pending, about)
			continue
		}
		// Trouble that changes its form goes on, and must not begin its wait anew.
		good := func(what string) bool {
			return what == "yes" || what == string(bootstrap.Well) || what == string(bootstrap.Left)
		}
		p := fe.pending[about]
		if goesOn := p.what != "" && e.Kind != "leader" && !good(p.what) && !good(what); p.what != what && !goesOn {
			p.since = now
		}
		fe.pending[about] = pendingEvent{what, p.since}
		if now.Sub(p.since) >= e.Lasted() {
			fe.reported[about] = what
			delete(fe.pending, about)
			news = append(news, e)
		}
	}
	return news
}
