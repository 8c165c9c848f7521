package fleetwide

import (
	"context"
	"slices"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// informedWithin exceeds the time for which an agent that has just started withholds its view of the rollout.
const informedWithin = 20 * time.Second

// View is the fleet's rollout and the boards' reports, just before a signed upgrade or reboot.
type View struct {
	Progress control.Rollout
	Reports  control.Reports
}

// ReadView reads the progress first. If that shows no rollout, the versions in the reports are not on trial.
func ReadView(ctx context.Context, agent *control.Client) (v View, err error) {
	AwaitPrevious(ctx, progressOf(agent))
	waiting, cancel := context.WithTimeout(ctx, informedWithin)
	defer cancel()
	for range poll.Every(waiting, poll.Often) {
		if v.Progress, err = agent.Ask(ctx, control.GetRollout); err != nil {
			return v, err
		}
		if v.Progress.Informed {
			v.Reports, err = agent.Ask(ctx, control.GetReports)
			return v, err
		}
	}
	return v, exit.Refuse("the board has not received the state of the fleet's rollout yet", problem.RunAgain.Remedy())
}

// mayChange reports whether the rollout in view may be of this kind. A board that is restarting with the lock may not
// have shown the kind of its change.
func (v View) mayChange(kind rollout.Kind) bool {
	return v.Progress.Kind == nil || *v.Progress.Kind == kind
}

// Running returns the signed upgrade or reboot that the boards are carrying out, if it is of this kind.
func (v View) Running(kind rollout.Kind) (newest control.SignedRollout, found bool) {
	// The reboot of a single board is no part of the last signed one, which may have ended long ago.
	if v.Progress.State != rollout.Running || !v.mayChange(kind) || kind == rollout.Reboot && v.Progress.Partial {
		return newest, false
	}
	for _, r := range v.Reports.Boards {
		if r.Following == nil {
			continue
		}
		for _, o := range r.Following.Newest {
			if o.Kind == kind && o.Serial > newest.Serial {
				newest, found = o, true
			}
		}
	}
	return newest, found && !(v.Progress.Partial && v.allFollowed(newest))
}

// allFollowed reports whether no online board has yet to begin a signed rollout. A change of only some boards is then
// another one, such as an upgrade on a board's console.
func (v View) allFollowed(o control.SignedRollout) bool {
	return !slices.ContainsFunc(v.Reports.Boards, func(r control.Report) bool {
		return r.Following != nil && followedSerial(r.Following, o.Kind) < o.Serial
	})
}

// RefuseUpgradeInProgress fails while a board's version may still be rolled back by its health check.
func (v View) RefuseUpgradeInProgress() error {
	if !v.mayChange(rollout.Package) {
		return nil
	}
	return v.RefuseInProgress()
}

// RefuseInProgress fails if a rollout of any kind is running or has halted.
func (v View) RefuseInProgress() error { return refuseInProgress(v.Progress) }

// refuseInProgress fails if a rollout is running or has halted.
func refuseInProgress(p control.Rollout) error {
	switch p.State {
	case rollout.Halted:
		return exit.Refuse(p.Text, p.Remedy())
	case rollout.Running:
		waits := p.Problem()
		return exit.Refuse("another rollout is in progress: "+waits.Fault, problem.RolloutUnderWay.Remedy().After(waits.Remedy))
	}
	return nil
}
