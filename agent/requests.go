package agent

import (
	"cmp"
	"context"
	"time"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/signed"
)

// requests holds the operator's commands that the loop has not started yet.
type requests struct {
	bootstrap.AcceptedRequest
	early []api.Request // deferred until enough is known
}

// waiting removes and returns the deferred requests, to be handled again.
func (o *requests) waiting() []api.Request {
	early := o.early
	o.early = nil
	return early
}

// handleRequest accepts, refuses or defers an operator's request, based on the current state.
func (a *Agent) handleRequest(o api.Request) {
	var why problem.Problem
	refuse := problem.RequestRefused.Found
	if o.Given.IsZero() {
		o.Given = time.Now()
	}
	switch {
	case a.fleet != nil && bootstrap.AwaitsMemberList(a.board.state, o.Kind, o.Given):
		a.fleet.refreshMembers()
		a.requests.early = append(a.requests.early, o)
		return
	case a.fleet != nil && bootstrap.RequestWaits(a.board.state, o.Kind):
		a.requests.early = append(a.requests.early, o)
		return
	case o.Kind == bootstrap.RequestRestart:
		a.restart.ask(time.Now(), reasonToRestart(a.board.config.Version))
		a.restart.request.Awaited = o.Awaited
	case o.Kind == bootstrap.RequestJoin:
		if a.board.record.Intent.Do == bootstrap.IntentLeft {
			a.requests.Request = "" // a repeated request to leave must not take the board out again
		}
		why = refuse(a.board.rejoin())
	case a.fleet == nil:
		why = refuse("this board has no profile, so it is not part of a fleet")
	case o.Holder != "" && bootstrap.HolderRefusal(a.fleet.rotator.Facts(nil), o.Holder).ID != "":
		// The request may have waited since it was admitted.
		why = bootstrap.HolderRefusal(a.fleet.rotator.Facts(nil), o.Holder)
	case o.Signed != nil && o.Signed.Changed(a.board.actionTarget()).ID != "":
		why = o.Signed.Changed(a.board.actionTarget())
	case a.fleet.rotator.Began(o.Kind, o.Secret):
		o.Answer <- problem.Problem{}
		return
	case o.Kind == bootstrap.RequestForget:
		o.Answer <- a.fleet.forget(&a.board, o, &a.reports)
		return
	case o.Kind == bootstrap.RequestEject:
		a.fleet.departures.ejecting = time.Now()
		a.fleet.updateDepartures(&a.board)
		o.Answer <- problem.Problem{}
		return
	case o.Kind == bootstrap.RequestExpel && bootstrap.BacklogProblem(a.board.state).ID != "":
		why = bootstrap.BacklogProblem(a.board.state)
	case o.Kind == bootstrap.RequestExpel && o.Check:
		why = a.fleet.rotator.ExpelRefusal(a.board.forRotation(), o.Expelled)
	case o.Kind == bootstrap.RequestRotate, o.Kind == bootstrap.RequestRotateFinish, o.Kind == bootstrap.RequestRotateStop,
		o.Kind == bootstrap.RequestExpel:
		why = a.fleet.rotator.Request(a.board.forRotation(), o.Kind, o.Expelled, o.Secret)
		if why.ID == "" && o.Kind == bootstrap.RequestExpel {
			a.fleet.noteExpulsion(a.board.state, o.Expelled)
			for _, d := range a.fleet.departures.expelling {
				a.reports.requested(o.Kind, d.Name+" is being expelled by an operator, and all other boards are "+
					"getting a new secret")
			}
		}
		o.Answer <- why
		return
	case o.Cancel:
		o.Answer <- a.cancelRecovery()
		return
	case o.Kind == bootstrap.RequestRecover && a.board.record.Intent.Do == bootstrap.IntentRecover &&
		o.From != a.board.record.Intent.From:
		why = problem.RecoveryUnderWay.Refuses("this board is already recovering the cluster from " +
			cmp.Or(a.board.record.Intent.From, "its own data"))
	case o.Kind == bootstrap.RequestRecover && a.board.record.Intent.Do == bootstrap.IntentRecover:
		// Another owner, or another board, made the same request.
		o.Answer <- problem.Problem{}
		return
	default:
		s := a.board.state
		s.Succession = o.Succession
		why = bootstrap.RequestProblem(s, o.Kind, a.fleet.backups.Inventory())
		if why.ID == "" && o.Kind == bootstrap.RequestLeave {
			why = a.rollouts.LeaveProblem()
		}
		if why.ID == "" && o.Kind == bootstrap.RequestYield && bootstrap.YieldNeedsRescue(s) {
			why = a.fleet.backups.RescueRefusal()
		}
		if why.ID == "" && o.Kind == bootstrap.RequestRecover {
			why = a.fleet.quotaRefusal(s, &a.board)
		}
	}
	if why.ID == "" && !o.Check && o.Kind != bootstrap.RequestRestart && o.Kind != bootstrap.RequestJoin {
		a.requests.AcceptedRequest = bootstrap.AcceptedRequest{Request: o.Kind, At: time.Now(), Succession: o.Succession}
		a.board.log.Warn().Str("request", string(o.Kind)).Msg("accepted an operator's command")
	}
	o.Answer <- why
}

// recordIntent persists the action's intent.
func (a *Agent) recordIntent(_ context.Context, act bootstrap.Action) error {
	withdrawsLeave := a.board.record.Intent.Do == bootstrap.IntentLeave && act.Intent.Do == ""
	next := a.board.record
	next.Intent = act.Intent
	if err := a.board.dir.Keep(&a.board.record, next); err != nil {
		return err
	}
	if withdrawsLeave {
		// The board's state does not change, so nothing else would record this.
		a.board.log.Warn().Msg(act.Why)
		a.reports.events.Add(control.Event{Kind: "state", Name: string(act.Row), Role: bootstrap.Role(a.board.state),
			Text: act.Why})
	}
	a.requests.Begun(act.Intent)
	if act.Intent.Do == "" {
		return a.recovery.drop(a.board.dir)
	}
	return nil
}

// leaving reports whether a request to leave is in effect, or has been carried out.
func (a *Agent) leaving() bool {
	r := a.board.record
	return a.requests.Request == bootstrap.RequestLeave || r.Intent.Do == bootstrap.IntentLeave ||
		r.Intent.Do == bootstrap.IntentLeft || r.Archiving != nil && r.Archiving.Left
}

// rejoin lets a board that has left take a seat again. It returns the reason for a failure, or "".
func (b *board) rejoin() (why string) {
	if b.record.Intent.Do != bootstrap.IntentLeft {
		return ""
	}
	next := b.record
	next.Intent = bootstrap.Intent{}
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err.Error()
	}
	b.log.Info().Msg("this board is rejoining the fleet")
	return ""
}

func (b *board) actionTarget() signed.Target { return api.TargetOf(b.gossipID(), b.state) }
