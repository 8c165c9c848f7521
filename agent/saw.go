package agent

import (
	"maps"
	"slices"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
)

// sights is what a board told last of its fleet, and what it has seen since. Keys are subjects of events.
type sights struct {
	told  map[string]string
	fresh map[string]sight
}

// sight is something that is not as it was told last.
type sight struct {
	what  string
	since time.Time
}

// recalled goes on from what earlier runs told. Whatever was not well then is told again: nobody has watched since.
func recalled(events []control.Event) sights {
	s := sights{map[string]string{}, map[string]sight{}}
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
func (s sights) news(now time.Time, seen []control.Event) []control.Event {
	var news []control.Event
	for _, e := range seen {
		about, what := e.Subject(), e.Kind+" "+e.Name
		told, ever := s.told[about]
		if told == what || !ever && e.Kind == string(bootstrap.Well) {
			delete(s.fresh, about)
			continue
		}
		if s.fresh[about].what != what {
			s.fresh[about] = sight{what, now}
		}
		if now.Sub(s.fresh[about].since) >= e.Lasted() {
			s.told[about] = what
			delete(s.fresh, about)
			news = append(news, e)
		}
	}
	return news
}

// sees is what a board sees of its fleet now, as it would be told.
func (v *publication) sees() []control.Event {
	var seen []control.Event
	if v.cluster().Founded {
		writes := control.Event{Kind: "writes", Name: "unknown",
			Text: "this board does not know whether the cluster takes writes"}
		switch yes, known := bootstrap.TakesWrites(v.state); {
		case known && yes:
			writes.Name, writes.Text = "yes", "the cluster takes writes"
		case known:
			writes.Name, writes.Text = "no", bootstrap.Forecast(v.state).Margin.String()
		}
		seen = append(seen, writes)
	}
	unique := bootstrap.BoardNames(v.state)
	for _, m := range v.reading.members {
		if board := v.boardOf(m); m.ID == v.reading.local.Leader && board != nil {
			seen = append(seen, control.Event{Kind: "leader", Name: unique[*board],
				Text: unique[*board] + " leads the cluster"})
		}
	}
	standings := map[string]bootstrap.Standing{v.state.Self.ID: bootstrap.Standing(v.own(unique).Standing)}
	for _, p := range v.state.Peers {
		standings[p.ID] = bootstrap.StandingOf(p)
	}
	for _, id := range slices.Sorted(maps.Keys(standings)) {
		e := control.Event{Kind: string(standings[id]), Name: unique[id]}
		switch standings[id] {
		case bootstrap.Gone:
			e.Text = e.Name + " has been gone for a minute"
		case bootstrap.Wrong:
			e.Text = e.Name + " has needed a person, or another board, for a minute"
		default:
			e.Kind, e.Text = string(bootstrap.Well), e.Name+" has been all right again for a minute"
		}
		seen = append(seen, e)
	}
	return seen
}
