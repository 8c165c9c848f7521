package agent

import (
	"reflect"
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/events"
	"muster/agent/internal/api"
	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
)

// reporter writes the agent's state changes to the log and the event log, once per change.
type reporter struct {
	log          zerolog.Logger
	row          bootstrap.Row  // of the last logged decision
	held         bool           // that decision was Hold
	hinted       bool           // a hint was logged in that row
	failure      string         // error of the last effect; "" on success
	failedChange bootstrap.Verb // that effect, if it went through the quorum
	role         string         // last reported role
	warned       []problem.Problem
	fleetEvents  fleetEvents
	away         absences
	missed       bool        // the time of this board's own last absence is recorded
	events       *events.Log // read by `agent events`
}

// decided logs a decision when its row changes, when a hold begins or ends, and at a row's first hint. More frequent
// changes of its text appear only in systemd's status line.
func (r *reporter) decided(act bootstrap.Action, role string, warnings []problem.Problem) {
	r.warn(warnings)
	if (act.Row == bootstrap.SpaceTight || act.Row == bootstrap.SpaceLoose) && act.Hint.String() == "" {
		return // maintenance records its own events, and frequent ones would push all others out of the log
	}
	holds := act.Do == bootstrap.Hold
	if act.Do == bootstrap.TakeRestartLock || act.Do == bootstrap.ReleaseRestartLock {
		holds = r.held // an operation on the restart lock neither begins nor ends a hold
	}
	if act.Row == r.row && holds == r.held && (r.hinted || act.Hint.String() == "") {
		return
	}
	// Boards that propose at the same time refuse each other. That hint is worth a log line, but no second event.
	repeated := act.Row == bootstrap.FoundAgreeing && act.Row == r.row && holds == r.held
	r.row, r.held, r.hinted = act.Row, holds, act.Hint.String() != ""
	level := zerolog.InfoLevel
	if act.Do == bootstrap.Hold {
		level = zerolog.WarnLevel
	}
	e := r.log.WithLevel(level).Str("state", string(act.Row))
	if act.Hint.String() != "" {
		e = e.Str("hint", act.Hint.String())
	}
	if len(act.WaitsFor) > 0 {
		e = e.Strs("waits_for", act.WaitsFor)
	}
	e.Msg(act.Why)
	if !repeated {
		r.events.Add(control.Event{Kind: "state", Name: string(act.Row), Role: role, Text: act.Why, Hint: act.Hint.String(),
			Cause: act.Hint.Cause, Steps: act.Hint.Steps})
	}
}

// roleChanged adds an event if the role differs from the last reported one.
func (r *reporter) roleChanged(role string) {
	if role == r.role || r.role == "" && role == "none" {
		return
	}
	r.role = role
	text := "this board is now a " + role
	if role == "none" {
		text = "this board is not working as a voter, learner or standby at the moment. That is normal while " +
			"its etcd restarts"
	}
	r.events.Add(control.Event{Kind: "role", Name: role, Text: text})
}

// requested logs a command about another board, which changes no state of this one.
func (r *reporter) requested(request bootstrap.Request, text string) {
	r.log.Info().Str("request", string(request)).Msg(text)
	r.events.Add(control.Event{Kind: "order", Name: string(request), Text: text})
}

// logFleetEvents adds events for changes in the fleet.
func (r *reporter) logFleetEvents(v *api.View) {
	if r.events == nil {
		return
	}
	for _, e := range r.fleetEvents.news(v.State.Now, v.FleetEvents()) {
		r.events.Add(e)
	}
}

// failed logs an action's error, unless it repeats the previous one. A nil error resets that.
func (r *reporter) failed(act bootstrap.Action, err error) {
	text := ""
	if err != nil {
		text = plain.Error(err.Error())
	}
	if text != "" && text != r.failure {
		r.log.Error().Err(err).Str("state", string(act.Row)).Str("do", string(act.Do)).
			Msg("the agent's current action failed, will retry. If this persists, run `agent status`")
		r.events.Add(control.Event{Kind: "failure", Name: string(act.Row), Text: text})
	}
	if r.failure, r.failedChange = text, ""; text != "" && effectOf(act.Do).quorum != nil {
		r.failedChange = act.Do
	}
}

// warn logs each new or changed warning, and each kind of warning that is resolved.
func (r *reporter) warn(now []problem.Problem) {
	for _, w := range now {
		if !slices.ContainsFunc(r.warned, func(o problem.Problem) bool { return reflect.DeepEqual(o, w) }) {
			r.log.Warn().Str("warning", w.ID).Str("grade", string(w.Grade)).Msg(w.Text())
			r.events.Add(control.Event{Kind: "warning", Name: w.ID, Text: w.Text(), Grade: w.Grade, Cause: w.Remedy.Cause, Steps: w.Remedy.Steps})
		}
	}
	for i, w := range r.warned {
		kind := func(o problem.Problem) bool { return o.ID == w.ID }
		if !slices.ContainsFunc(now, kind) && !slices.ContainsFunc(r.warned[:i], kind) {
			r.log.Info().Str("warning", w.ID).Msg("an earlier warning has cleared. It was: " + w.Brief)
			r.events.Add(control.Event{Kind: "over", Name: w.ID, Text: "an earlier warning has cleared. It was: " + w.Brief})
		}
	}
	r.warned = now
}

// notifySystemd signals readiness, feeds the watchdog, and shows the decision in the status line.
func (b *board) notifySystemd(act bootstrap.Action) {
	if err := b.notify.Ready(); err != nil {
		b.log.Warn().Err(err).Msg("could not notify systemd that the agent is ready, so systemd may time out and " +
			"restart the service. If it does, collect a bug report with `agent report`")
	}
	_ = b.notify.Alive() // best effort: systemd may be absent
	_ = b.notify.Status(statusLine(act, bootstrap.Role(b.state), api.WarningTexts(b.state.Warnings)))
}

// statusLine formats the line for `systemctl status`: state, reason, a hint if the board is waiting, and warnings.
func statusLine(act bootstrap.Action, role string, warnings []string) string {
	line := act.Row.Words(role) + ": " + act.Why
	if act.Hint.String() != "" && len(act.WaitsFor) > 0 {
		line += "; " + act.Hint.String()
	}
	return strings.Join(append([]string{line}, warnings...), "; ")
}
