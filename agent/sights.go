package agent

import (
	"time"

	"muster/agent/control"
	"muster/bootstrap"
)

// fleetEvents is what a board told last of its fleet, and what it has seen since. Keys are subjects of events.
type fleetEvents struct {
	told  map[string]string
	fresh map[string]pendingEvent
}

// pendingEvent is something that is not as it was told last.
type pendingEvent struct {
	what  string
	since time.Time
}

// resumeFleetEvents goes on from what earlier runs told. Whatever was not well then is told again: nobody has watched since.
func resumeFleetEvents(events []control.Event) fleetEvents {
	s := fleetEvents{map[string]string{}, map[string]pendingEvent{}}
	for _, e := range events {
		switch about := e.Subject(); {
		case e.Kind == string(bootstrap.Well):
			delete(s.told, about)
		case about != "":
			s.told[about] = ""
		}
	}
	return s
}

// news are those of the things that a board sees now which differ from what was told, and have for long enough. That
// a board is well is no news if nothing else was ever told of it.
func (s fleetEvents) news(now time.Time, seen []control.Event) []control.Event {
	var news []control.Event
	for _, e := range seen {
		about, what := e.Subject(), e.Kind+" "+e.Name
		told, ever := s.told[about]
		if told == what || !ever && e.Kind == string(bootstrap.Well) {
			delete(s.fresh, about)
			continue
		}
		if s.fresh[about].what != what {
			s.fresh[about] = pendingEvent{what, now}
		}
		if now.Sub(s.fresh[about].since) >= e.Lasted() {
			s.told[about] = what
			delete(s.fresh, about)
			news = append(news, e)
		}
	}
	return news
}
