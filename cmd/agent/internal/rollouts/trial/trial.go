// Package trial keeps root's reboot or upgrade in step with the agent, which may restart meanwhile. It repeats one
// request until the agent's reply shows the expected phase. Package rollout describes the stages.
package trial

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/poll"
	"muster/internal/rollout"
)

const (
	repeatEvery = 250 * time.Millisecond
	// askTimeout keeps an agent that hangs from stopping the caller's own clock.
	askTimeout = 5 * time.Second
)

// Attempt is one command's attempt at a change. It may be stored, and continued by another process.
type Attempt struct {
	ID     string         `json:"id"`
	Change rollout.Change `json:"change"`
}

// New begins an attempt.
func New(c rollout.Change) Attempt { return Attempt{ID: rand.Text(), Change: c} }

// Until repeats a stage until done is true, and returns the last reply. done also sees errors, because the agent may be
// restarting. The error is that of ctx.
func (t Attempt) Until(ctx context.Context, agent *control.Client, stage rollout.Stage, why string,
	done func(rollout.Reply, error) bool) (rollout.Reply, error) {
	return t.UntilFor(ctx, agent, stage, rollout.Reason{Why: why}, done)
}

// UntilFor is Until with the cause of a failure.
func (t Attempt) UntilFor(ctx context.Context, agent *control.Client, stage rollout.Stage, reason rollout.Reason,
	done func(rollout.Reply, error) bool) (last rollout.Reply, err error) {
	request := rollout.Request{Change: t.Change, Attempt: t.ID, Stage: stage, Why: reason.Why, Cause: reason.Cause}
	for range poll.Every(ctx, repeatEvery) {
		asking, cancel := context.WithTimeout(ctx, askTimeout)
		reply, err := agent.Call(asking, control.DriveChange, request)
		cancel()
		if err == nil {
			last = reply
		}
		if ctx.Err() == nil && done(reply, err) {
			return last, nil
		}
	}
	return last, ctx.Err()
}

// During repeats a stage while work runs, so that the agent knows that the command is alive.
func (t Attempt) During(ctx context.Context, agent *control.Client, stage rollout.Stage, work func() error) error {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var repeating sync.WaitGroup
	defer repeating.Wait()
	defer cancel()
	repeating.Go(func() { _, _ = t.Until(ctx, agent, stage, "", func(rollout.Reply, error) bool { return false }) })
	return work()
}
