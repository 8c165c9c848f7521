package agent

import (
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/events"
	"muster/agent/internal/api"
	"muster/bootstrap"
)

// reporter tells what this agent does, once until it changes: in the log and as events.
type reporter struct {
	log         zerolog.Logger
	row         bootstrap.Row // of the decision that was logged last
	held        bool          // that decision was to hold
	hinted      bool          // a hint was logged in that row
	failure     string        // what the last effect failed of; "" if it worked
	role        string        // that this board played last
	warned      []bootstrap.Warning
	fleetEvents fleetEvents
	events      *events.Log // keeps the same for `agent events`
}

// decided logs a decision when its row changes, when the board begins or ceases to hold, and at the first hint in a
// row. Its words may change more often: those go to systemd's status line.
func (r *reporter) decided(act bootstrap.Action, warnings []bootstrap.Warning) {
	r.warn(warnings)
	holds := act.Do == bootstrap.Hold
	if act.Do == bootstrap.TakeTurn || act.Do == bootstrap.ReleaseTurn {
		holds = r.held // that it asks once more is no news to whom it holds for
	}
	if act.Row == r.row && holds == r.held && (r.hinted || act.Hint == "") {
		return
	}
	r.row, r.held, r.hinted = act.Row, holds, act.Hint != ""
	level := zerolog.InfoLevel
	if act.Do == bootstrap.Hold {
		level = zerolog.WarnLevel
	}
	e := r.log.WithLevel(level).Str("state", string(act.Row))
	if act.Hint != "" {
		e = e.Str("hint", act.Hint)
	}
	if len(act.WaitsFor) > 0 {
		e = e.Strs("waits_for", act.WaitsFor)
	}
	e.Msg(act.Why)
	r.events.Add(control.Event{Kind: "state", Name: string(act.Row), Text: act.Why, Hint: act.Hint})
}

// plays keeps that this board has another role.
func (r *reporter) roleChanged(role string) {
	if role == r.role || r.role == "" && role == "none" {
		return
	}
	r.role = role
	r.events.Add(control.Event{Kind: "role", Name: role, Text: "the role of this board is now: " + role})
}

// saw keeps what is new in the fleet.
func (r *reporter) logFleetEvents(v *api.View) {
	if r.events == nil {
		return
	}
	for _, e := range r.fleetEvents.news(v.State.Now, v.FleetEvents()) {
		r.events.Add(e)
	}
}

// failed logs what could not be done, once until it fails in another way or
// works.
func (r *reporter) failed(act bootstrap.Action, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != "" && text != r.failure {
		r.log.Error().Err(err).Str("state", string(act.Row)).Str("do", string(act.Do)).
			Msg("action failed; it will be retried")
		r.events.Add(control.Event{Kind: "failure", Name: string(act.Row), Text: text})
	}
	r.failure = text
}

// warn writes a line for each warning that is new or says something else, and one when a kind is over.
func (r *reporter) warn(now []bootstrap.Warning) {
	for _, w := range now {
		if !slices.Contains(r.warned, w) {
			r.log.Warn().Str("warning", w.Name).Msg(w.Text)
			r.events.Add(control.Event{Kind: "warning", Name: w.Name, Text: w.Text})
		}
	}
	for i, w := range r.warned {
		kind := func(o bootstrap.Warning) bool { return o.Name == w.Name }
		if !slices.ContainsFunc(now, kind) && !slices.ContainsFunc(r.warned[:i], kind) {
			r.log.Info().Str("warning", w.Name).Msg("resolved: " + w.What)
			r.events.Add(control.Event{Kind: "over", Name: w.Name, Text: "resolved: " + w.What})
		}
	}
	r.warned = now
}

// notifySystemd shows a decision in systemd's status line, and that the loop is alive.
func (b *board) notifySystemd(act bootstrap.Action) {
	if err := b.notify.Ready(); err != nil {
		b.log.Warn().Err(err).Msg("systemd does not hear that the agent is ready")
	}
	_ = b.notify.Alive() // without systemd there is nobody to hear it
	_ = b.notify.Status(statusLine(act, api.WarningTexts(b.state.Warnings)))
}

// statusLine is what `systemctl status` shows: the row, why, what would help
// where it waits, and what the owner should know besides.
func statusLine(act bootstrap.Action, warnings []string) string {
	line := string(act.Row) + ": " + act.Why
	if act.Hint != "" && len(act.WaitsFor) > 0 {
		line += "; " + act.Hint
	}
	return strings.Join(append([]string{line}, warnings...), "; ")
}

// fleetEvents is what a board told last of its fleet, and what it has seen since. Keys are subjects of events.
type fleetEvents struct {
	reported map[string]string
	pending  map[string]pendingEvent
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
			delete(s.reported, about)
		case about != "":
			s.reported[about] = ""
		}
	}
	return s
}

// news are those of the things that a board sees now which differ from what was told, and have for long enough. That
// a board is well is no news if nothing else was ever told of it.
func (fe fleetEvents) news(now time.Time, seen []control.Event) []control.Event {
	var news []control.Event
	for _, e := range seen {
		about, what := e.Subject(), e.Kind+" "+e.Name
		told, ever := fe.reported[about]
		if told == what || !ever && e.Kind == string(bootstrap.Well) {
			delete(fe.pending, about)
			continue
		}
		if fe.pending[about].what != what {
			fe.pending[about] = pendingEvent{what, now}
		}
		if now.Sub(fe.pending[about].since) >= e.Lasted() {
			fe.reported[about] = what
			delete(fe.pending, about)
			news = append(news, e)
		}
	}
	return news
}
