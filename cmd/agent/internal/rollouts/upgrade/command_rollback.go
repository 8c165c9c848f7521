package upgrade

import (
	"context"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/poll"
	"muster/internal/debfile"
	"muster/internal/rollout"
)

// agentIsDead reports whether no agent keeps answering for two seconds within ten. One that crashes soon after each
// start could never get the rollout lock.
func (c *Command) agentIsDead(ctx context.Context) bool {
	const steady, patience = 2 * time.Second, 10 * time.Second
	began, answers := time.Now(), time.Now()
	for range poll.Every(ctx, poll.Often) {
		switch _, err := c.Agent.Ask(ctx, control.GetExplanation); {
		case err == nil && time.Since(answers) >= steady:
			return false
		case err == nil:
		case time.Since(began) >= patience && !control.Restarting(c.RunDir):
			return ctx.Err() == nil
		default:
			answers = time.Now()
		}
	}
	return false
}

// rollBack installs an earlier version without the rollout lock: the cluster does without this board already.
func (c *Command) rollBack(ctx context.Context, note Note, old debfile.Package) error {
	if err := c.Dir.Room(old, old, old.Size); err != nil {
		return err
	}
	if err := c.Owner.ConfirmRollback(ctx, old.Version, note.Attempt.Change.To); err != nil {
		return err
	}
	if err := c.Dir.Keep(ctx, c.NewDeb, old); err != nil {
		return err
	}
	note.Why, note.Ended = "its agent did not answer, and an operator rolled it back", false
	note.Cause, note.Conditions = rollout.CauseSilent, conditions()
	if err := c.Dir.TakeBack(ctx, note); err != nil {
		return err
	}
	return c.followGuard(ctx, old.Version)
}
