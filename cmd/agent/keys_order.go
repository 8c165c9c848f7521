package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
	"muster/internal/regular"
)

// restartPatience is how long a laptop waits for the board of a restore to come back.
const restartPatience = 5 * time.Minute

// keysOrder is a restore or a deletion. A laptop follows it through the ledger when its answer is lost. On a board
// its methods do nothing.
type keysOrder struct {
	*app
	verb     string
	digest   string // of what the owner has asked for; "": --resume, which is safe to repeat
	patience time.Duration
	sent     remote.Sent
}

// fate is what has become of an order that was sent.
type fate int

const (
	fateUnknown   fate = iota
	fateVoid           // it never arrived or changed nothing, or the owner has dismissed or undone it
	fateRuns           // also while it waits for its board's restart
	fateResumable      // it has stopped
	fateStopped        // and cannot be resumed
	fateDone
)

func fateOf(sent remote.Sent, all control.LongOrders) fate {
	later := false
	for _, o := range all.Orders {
		switch {
		case o.Board != sent.Board.ID:
		case o.ID != sent.ID:
			later = later || o.Seq > sent.Number // and may have taken the order's slot
		case o.Done:
			return fateDone
		case o.Stage == bootstrap.OrderRuns:
			return fateRuns
		case o.Stage == bootstrap.OrderResumable:
			return fateResumable
		case o.Stage == bootstrap.OrderStopped:
			return fateStopped
		default:
			return fateVoid
		}
	}
	if later || all.Board != sent.Board.ID {
		return fateUnknown
	}
	return fateVoid
}

// begin remembers the order that is about to be sent, and returns its ID. resumed is that of --resume, or "".
func (k *keysOrder) begin(ctx context.Context, resumed string, found control.Deleted) (id string, err error) {
	fleet := k.laptop.fleet
	if fleet == nil {
		return "", nil
	}
	all, err := k.client().LongOrders(ctx)
	if err != nil {
		return "", err
	}
	k.sent = remote.Sent{Board: fleet.Taker(), ID: resumed, Found: found}
	for _, o := range all.Orders {
		k.sent.Number = max(k.sent.Number, o.Seq)
	}
	if resumed == "" {
		k.sent.ID = k.verb + "-" + strings.ToLower(rand.Text()[:6])
		fleet.Remember(k.digest, k.sent)
	}
	return k.sent.ID, nil
}

// end takes the error of the order's request. It reports whether the order has run to its end in spite of that error;
// if neither result is set, the caller reports its own outcome. unfinished is the board's word that it has stopped.
func (k *keysOrder) end(ctx context.Context, failed error, unfinished bool) (done bool, err error) {
	fleet := k.laptop.fleet
	switch {
	case fleet == nil, failed != nil && ctx.Err() != nil:
		return false, nil
	case failed == nil, k.digest != "" && errors.Is(failed, control.ErrRefused):
		fleet.ForgetID(k.sent.ID)
		return false, nil
	case !unfinished && !errors.Is(failed, remote.ErrLost):
		fleet.Forget(k.digest) // the caller reports how it has failed
		return false, nil
	case !unfinished:
		k.note(failed.Error() + "; following the order " + k.sent.ID)
	}
	k.laptop.followed = true
	// A board that shuts down reports the order as unfinished, and resumes it all the same.
	f, err := k.await(ctx)
	if err != nil || f != fateDone {
		return false, err
	}
	fleet.ForgetID(k.sent.ID)
	return true, nil
}

// checkRepetition is [unrepeatable.check] with the outcome that the ledger has. A second order would also change the keys
// that clients have written since the first.
func (k *keysOrder) checkRepetition(ctx context.Context) error {
	sent, found := k.laptop.fleet.Unseen(k.digest)
	if !found {
		return nil
	}
	all, err := k.client().LongOrders(ctx)
	if err != nil {
		return err
	}
	compare, resume := problem.CompareRestore, problem.ResumeRestore
	if k.verb == bootstrap.CommandDelete {
		compare, resume = problem.CountDeletion, problem.ResumeDeletion
	}
	outcome, next := "may have taken effect", compare.Remedy()
	switch fateOf(sent, all) {
	case fateVoid:
		outcome = "did not begin, or was undone or dismissed"
	case fateRuns:
		outcome, next = "has not ended yet on "+sent.Board.Name, problem.RemoteGoesOn.Remedy()
	case fateResumable:
		outcome, next = "has stopped halfway", resume.Remedy(sent.Board.Name, sent.ID)
	case fateStopped:
		outcome = "has stopped and cannot be resumed"
	case fateDone:
		outcome = "has run to its end"
	}
	return unrepeatable{k.digest, k.verb, exit.Failed, next}.report(k.laptop.fleet, sent,
		"its operation "+sent.ID+" "+outcome)
}

// await waits while the order runs, and for a while if its board does not answer.
func (k *keysOrder) await(ctx context.Context) (fate, error) {
	heard := time.Now()
	for range poll.Every(ctx, poll.Often) {
		all, err := k.client().LongOrders(ctx)
		f, own := fateOf(k.sent, all), err == nil && all.Board == k.sent.Board.ID
		switch late := time.Since(heard) > k.patience; {
		case own && f == fateRuns:
			heard = time.Now()
		case own, slices.Contains([]fate{fateDone, fateVoid, fateStopped}, f), late && err == nil && f == fateUnknown:
			return f, nil
		case late:
			return f, exit.New(exit.Timeout, fmt.Errorf("after %v %s, which has the order %s, does not answer", k.patience,
				k.sent.Board.Name, k.sent.ID), problem.RemoteGoesOn.Remedy().String())
		}
	}
	return fateUnknown, exit.Fail("interrupted", problem.RemoteGoesOn.Remedy().String())
}

// note tells the owner something beside the command's output.
func (a *app) note(text string) { fmt.Fprintln(a.stderr, "agent: "+output.OneLine(text)) }

// sourceName knows a laptop's file by its content, because another snapshot may have taken its name. The content of a
// pipe is unknown.
func (a *app) sourceName(source string) string {
	if a.laptop.fleet == nil || source == standardStream {
		return source
	}
	f, err := regular.Open(source)
	if err != nil {
		return source
	}
	defer f.Close()
	sum := sha256.New()
	_, _ = io.Copy(sum, f) // the upload reports errors
	return string(sum.Sum(nil))
}
