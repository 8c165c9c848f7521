package fleetwide

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
)

func TestAwaitPrevious(t *testing.T) {
	for _, c := range []struct {
		name          string
		state         rollout.State
		edition, step string
		lasts, want   time.Duration
	}{
		{"no rollout", rollout.Idle, "done", "done", time.Hour, 0},
		{"an old reading of the lock", rollout.Running, "failed", "done", time.Second, time.Second},
		{"stale metadata", rollout.Running, "done", "checking", time.Second, time.Second},
		{"a board lacks the verdict", rollout.Stopped, "failed", "uninformed", time.Second, time.Second},
		{"the last board is still at work", rollout.Running, "done", "checking", time.Hour, verdictSpreads},
		{"an open edition", rollout.Running, "open", "checking", time.Hour, 0},
		{"more boards to go", rollout.Running, "done", "waiting", time.Hour, 0},
		{"halted", rollout.Halted, "done", "uninformed", time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			AwaitPrevious(t.Context(), func(context.Context) (control.Rollout, error) {
				if time.Since(start) >= c.lasts {
					return control.Rollout{State: rollout.Idle}, nil
				}
				return control.Rollout{State: c.state, Newest: &rollout.EditionState{State: c.edition},
					Boards: []rollout.BoardProgress{{Step: c.step}}}, nil
			})
			if waited := time.Since(start); waited != c.want {
				t.Errorf("%s: waited %s, want %s", c.name, waited, c.want)
			}
		})
	}
}
