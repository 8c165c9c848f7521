package action

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/signed"
)

const (
	// pollEvery is modest, because each look makes the board query the cluster.
	pollEvery = 300 * time.Millisecond
	// rootsLastWords lets root report its own timeout, which says more than this computer's.
	rootsLastWords = 3 * time.Second
	// withdrawPatience covers the time in which root gives the rollout lock back.
	withdrawPatience = 15 * time.Second
)

// state returns the board's state, without root's outcome if that belongs to another action.
func (r *Request) state(ctx context.Context) (control.ActionState, error) {
	now, err := r.app.Client().Call(ctx, control.GetActionState, r.board)
	if now.Root.ID != r.signed.ID() {
		now.Root = signed.Outcome{}
	}
	return now, err
}

func (r *Request) follow(ctx context.Context, limit time.Duration, done func(control.ActionState) bool) error {
	waiting, cancel := context.WithTimeout(ctx, limit+rootsLastWords)
	defer cancel()
	say, shown, last := r.app.ProgressLines(), "", ""
	for range poll.Every(waiting, pollEvery) {
		now, err := r.state(waiting)
		if err != nil {
			if r.action.Verb == signed.Leave && r.listedAsLeft(waiting) {
				return nil
			}
			if waiting.Err() == nil || last == "" {
				last = r.Name + " is not reachable"
			}
			continue
		}
		switch root := now.Root; {
		case root.Code != exit.Done:
			return exit.New(root.Code, errors.New(r.Name+": "+root.Error), problem.Remedy{Steps: root.Hint.From(r.board.ID)})
		case done(now):
			return nil
		case r.action.Verb == signed.Hostname && r.rebooted(now): // root's record is gone
			return exit.Fail(r.Name+" restarted before it could report the result", "run the command again")
		}
		last = r.app.Reader().Reported(output.WaitText(now.Status))
		if line := r.progress(now); line != shown && line != "" {
			shown = line
			say(line)
		}
	}
	hint := problem.Hint(`the board has accepted the request, and may still complete it. Run "agent status" to see ` +
		"the result")
	if ctx.Err() != nil {
		return exit.Fail("interrupted", hint)
	}
	return exit.New(exit.Timeout, fmt.Errorf("timed out after %v: %s", plain.Duration(limit), last), hint)
}

func (r *Request) rebooted(now control.ActionState) bool {
	return now.Target.Boot != r.Before.Target.Boot
}

// withdraw takes an interrupted reboot back, and returns the command's failure. Only root's answer shows that it was
// in time.
func (r *Request) withdraw(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, withdrawPatience)
	defer cancel()
	r.app.Note("withdrawing the request")
	unknown := exit.Fail(fmt.Sprintf("interrupted, but %s has not confirmed the withdrawal. It may be "+
		"rebooting, or may still reboot within %s", r.Name, plain.Duration(r.action.Timeout)), problem.ActionMayReboot.Remedy())
	if r.app.Client().Send(ctx, control.Act, control.ActionRequest{Board: r.board, Signed: r.signed, Withdraw: true}) != nil {
		return unknown
	}
	for range poll.Every(ctx, pollEvery) {
		switch now, err := r.state(ctx); {
		case err != nil:
		case now.Root.Code != exit.Done:
			return exit.Fail("interrupted", "the request was withdrawn, so "+r.Name+" will not reboot")
		case now.Root.Ended, r.rebooted(now):
			return exit.Fail("interrupted, but the reboot had already begun",
				problem.Hint(`run "agent status" to see whether the board is back`))
		}
	}
	return unknown
}

func (r *Request) progress(now control.ActionState) string {
	switch {
	case r.action.Verb == signed.Reboot || r.action.Verb == signed.Hostname:
		return r.app.Reader().Reported(now.Root.Progress)
	case now.Status.Board.Why == r.Before.Status.Board.Why:
		return ""
	}
	return r.app.OperationProgress(now.Status)
}

// listedAsLeft asks the other boards, because the agent of a board that has left is stopped.
func (r *Request) listedAsLeft(ctx context.Context) bool {
	s, err := r.app.Client().Status(ctx)
	return err == nil && slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool {
		return b.ID == r.board.ID && b.Left
	})
}
