package retry

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
)

// KeyOperation is a restore or a deletion. A laptop follows it through the ledger when its answer is lost, and when the
// command is repeated. On a board its methods do nothing.
type KeyOperation struct {
	*cli.App
	Command  string
	Digest   string // of what the owner has asked for; "": --resume, which is safe to repeat
	Piped    bool   // the digest lacks the content of the snapshot
	Patience time.Duration
	Sent     remote.Sent
}

func outcomeOf(sent remote.Sent, all control.Operations) Outcome {
	later := false
	for _, o := range all.Operations {
		switch {
		case o.Board != sent.Board.ID:
		case o.ID != sent.ID:
			later = later || o.Seq > sent.Number // and may have taken the operation's slot
		case o.Done:
			return Done
		case o.Stage == bootstrap.OperationRuns:
			return Running
		case o.Stage == bootstrap.OperationResumable:
			return Resumable
		case o.Stage == bootstrap.OperationStopped:
			return Stopped
		default:
			return NoEffect
		}
	}
	if later || all.Board != sent.Board.ID {
		return Unknown
	}
	return NoEffect
}

// overtaken reports whether a board has begun another operation since this one.
func overtaken(sent remote.Sent, all control.Operations) bool {
	return slices.ContainsFunc(all.Operations,
		func(o bootstrap.Operation) bool { return o.ID != sent.ID && o.Seq > sent.Number })
}

// Begin remembers the operation that is about to be requested, and returns its ID. resumed is the ID that was given
// with --resume, or "".
func (k *KeyOperation) Begin(ctx context.Context, resumed string, found control.Deleted) (id string, err error) {
	fleet := k.Laptop.Fleet
	if fleet == nil {
		return "", nil
	}
	all, err := k.Client().Ask(ctx, control.GetOperations)
	if err != nil {
		return "", err
	}
	k.Sent = remote.Sent{Board: fleet.Target(), ID: resumed, Found: found}
	for _, o := range all.Operations {
		k.Sent.Number = max(k.Sent.Number, o.Seq)
	}
	if resumed == "" {
		k.Sent.ID = k.Command + "-" + strings.ToLower(rand.Text()[:6])
		fleet.Remember(k.Digest, k.Sent)
	}
	return k.Sent.ID, nil
}

// End takes the error of the operation's request. It reports whether the operation has run to its end in spite of that
// error. If neither result is set, the caller reports its own outcome. unfinished says that the board has reported the
// operation as stopped.
func (k *KeyOperation) End(ctx context.Context, failed error, unfinished bool) (done bool, err error) {
	fleet := k.Laptop.Fleet
	switch {
	case fleet == nil, failed != nil && ctx.Err() != nil:
		return false, nil
	case failed == nil, k.Digest != "" && errors.Is(failed, control.ErrRefused):
		fleet.ForgetID(k.Sent.ID)
		return false, nil
	case !unfinished && !errors.Is(failed, control.ErrLost):
		return false, nil
	case !unfinished:
		k.Note(failed.Error() + ". Waiting for the result of operation " + k.Sent.ID)
	}
	k.Laptop.Followed = true
	// A board that shuts down reports the operation as unfinished, and resumes it all the same.
	f, err := k.await(ctx)
	if err != nil || f != Done {
		return false, err
	}
	fleet.ForgetID(k.Sent.ID)
	return true, nil
}

// FollowEarlier follows an operation that an earlier run of the same command requested, but did not see end. It returns
// NoEffect if there is none, and otherwise Done or Resumable. With Resumable, the laptop's further requests go to the
// operation's board.
func (k *KeyOperation) FollowEarlier(ctx context.Context) (Outcome, error) {
	fleet, found := k.Laptop.Fleet, false
	if k.Sent, found = fleet.Unseen(k.Digest); !found {
		return NoEffect, nil
	}
	back := fleet.Prefer(k.Sent.Board)
	all, err := k.Client().Ask(ctx, control.GetOperations)
	if err != nil {
		return Unknown, err
	}
	run := EarlierRun{Key: k.Digest, Sent: k.Sent, Outcome: outcomeOf(k.Sent, all), Superseded: overtaken(k.Sent, all),
		Piped: k.Piped}
	run.awaited = run.Outcome == Running
	if run.Outcome != NoEffect {
		k.Note("an earlier run of this command already started operation " + k.Sent.ID +
			", so a second one is not started")
		run.Outcome, err = k.await(ctx)
		if err != nil && exit.Of(err).Code == exit.Timeout && !k.Sent.Recent() { // the board may be dead for good
			run.Outcome = Unknown
		} else if err != nil {
			return run.Outcome, err
		}
	}
	switch _, err = run.Follows(fleet, k.report(run)); run.Outcome {
	case NoEffect:
		back()
		fallthrough
	case Done:
		fleet.Forget(k.Digest)
	}
	return run.Outcome, err
}

// report describes an earlier operation that the command does not follow.
func (k *KeyOperation) report(run EarlierRun) error {
	check, resume, operation := problem.CompareRestore, problem.ResumeRestore, "its operation "+k.Sent.ID
	if k.Command == bootstrap.CommandDelete {
		check, resume = problem.CountDeletion, problem.ResumeDeletion
	}
	switch run.Outcome {
	case Done:
		return run.Report(operation+" has completed", check.Remedy())
	case Resumable:
		return run.Report(operation+" stopped partway through",
			resume.Remedy(k.Sent.Board.Name, k.Sent.ID).At(k.Sent.Board.ID))
	case Stopped:
		return run.Report(operation+" stopped partway through and cannot be resumed", check.Remedy())
	}
	return run.Report("Muster cannot determine the result of "+operation, check.Remedy())
}

// await waits while the operation runs, and for a while if its board does not answer.
func (k *KeyOperation) await(ctx context.Context) (Outcome, error) {
	heard := time.Now()
	for range poll.Every(ctx, poll.Often) {
		all, err := k.Client().Ask(ctx, control.GetOperations)
		f, own := outcomeOf(k.Sent, all), err == nil && all.Board == k.Sent.Board.ID
		switch late := time.Since(heard) > k.Patience; {
		case own && f == Running:
			heard = time.Now()
		case own, slices.Contains([]Outcome{Done, NoEffect, Stopped}, f), late && err == nil && f == Unknown:
			return f, nil
		case late:
			return f, exit.New(exit.Timeout, fmt.Errorf("timed out after %v: %s, which was running operation %s, is "+
				"not responding", k.Patience,
				k.Sent.Board.Name, k.Sent.ID), problem.RemoteGoesOn.Remedy())
		}
	}
	return Unknown, exit.Fail("interrupted", problem.RemoteGoesOn.Remedy())
}
