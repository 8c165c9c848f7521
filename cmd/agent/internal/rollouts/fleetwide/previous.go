package fleetwide

import (
	"context"

	"muster/agent/control"
	"muster/cmd/agent/internal/poll"
	"muster/internal/rollout"
)

// AwaitPrevious gives this board a moment to learn that the previous rollout has ended. The command on another board
// may have reported the end already. The caller still checks for a rollout, and meets any error again.
func AwaitPrevious(ctx context.Context, progress func(context.Context) (control.Rollout, error)) {
	ctx, cancel := context.WithTimeout(ctx, verdictSpreads)
	defer cancel()
	for range poll.Every(ctx, poll.Often) {
		if p, err := progress(ctx); err != nil || !mayHaveEnded(p) {
			return
		}
	}
}

// mayHaveEnded reports whether a rollout may appear to run only because of stale gossip metadata or a stale reading of
// the lock.
func mayHaveEnded(p control.Rollout) bool {
	lags := false
	for _, b := range p.Boards {
		switch rollout.Step(b.Step) {
		case rollout.StepPreparing, rollout.StepWaiting, rollout.StepConfirm:
			return false
		case "uninformed":
			lags = true
		}
	}
	if p.State == rollout.Halted || p.Newest != nil && p.Newest.State == "open" {
		return false
	}
	return lags || p.State == rollout.Running
}

func progressOf(agent *control.Client) func(context.Context) (control.Rollout, error) {
	return func(ctx context.Context) (control.Rollout, error) { return agent.Ask(ctx, control.GetRollout) }
}
