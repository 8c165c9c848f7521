package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/upgrade"
	"muster/internal/debfile"
)

// agentIsDead reports whether no agent keeps answering for two seconds within ten. One that crashes soon after each
// start could never get its turn.
func (a *app) agentIsDead(ctx context.Context) bool {
	const steady, patience = 2 * time.Second, 10 * time.Second
	began, answers := time.Now(), time.Now()
	for tick := time.Tick(pollEvery); ctx.Err() == nil; <-tick {
		switch _, err := a.client().Explain(ctx); {
		case err == nil && time.Since(answers) >= steady:
			return false
		case err == nil:
		case time.Since(began) >= patience && !control.Restarting(a.global.runDir):
			return ctx.Err() == nil
		default:
			answers = time.Now()
		}
	}
	return false
}

// takeBack installs an earlier version without the rollout lock: the cluster does without this board already.
func (a *app) takeBack(ctx context.Context, dir upgrade.Dir, note upgrade.Note, old debfile.Package, o upgradeOptions,
	say func(string)) error {
	if err := cmp.Or(dir.Room(old, old, old.Size), a.canConfirm(o.yes)); err != nil {
		return err
	}
	if err := a.confirm(ctx, o.yes, fmt.Sprintf("No agent answers, so this board goes back to version %s at once. "+
		"Version %s then counts as failed, and boards that have it on probation go back too.", old.Version,
		note.Attempt.Change.To)); err != nil {
		return err
	}
	if err := dir.Keep(ctx, o.newDeb, old); err != nil {
		return err
	}
	note.Why, note.Ended = "its agent did not answer, and the owner took it back", false
	if err := dir.TakeBack(ctx, note); err != nil {
		return err
	}
	return a.followGuard(ctx, dir, old.Version, say)
}
