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

// keysOrder is a restore or a deletion. A laptop follows it through the ledger when its answer is lost, and when the
// command is repeated. On a board its methods do nothing.
type keysOrder struct {
	*app
	verb     string
	digest   string // of what the owner has asked for; "": --resume, which is safe to repeat
	piped    bool   // the digest lacks the content of the snapshot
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

// overtaken reports whether a board has begun another order since this one.
func overtaken(sent remote.Sent, all control.LongOrders) bool {
	return slices.ContainsFunc(all.Orders, func(o bootstrap.LongOrder) bool { return o.ID != sent.ID && o.Seq > sent.Number })
}

// outdated ends a command whose remembered order may not be what the owner means now. Following that order could be a
// false success, and a second one could take the writes of clients.
func outdated(sent remote.Sent, what string, first ...problem.Remedy) error {
	var hint problem.Remedy
	for _, step := range append(first, problem.NewOrder.Remedy()) {
		hint = hint.Then(step)
	}
	return exit.Fail("no order was given now: this command was cut off on "+sent.At.Local().Format("2006-01-02 at 15:04")+
		", and "+what, hint.String())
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

// repeated follows the order that the same command has sent before and not seen to end. It returns fateVoid if there is
// none, fateResumable, with the laptop turned to the order's board, or fateDone.
func (k *keysOrder) repeated(ctx context.Context) (fate, error) {
	fleet, found := k.laptop.fleet, false
	if k.sent, found = fleet.Unseen(k.digest); !found {
		return fateVoid, nil
	}
	back := fleet.Turn(k.sent.Board)
	all, err := k.client().LongOrders(ctx)
	if err != nil {
		return fateUnknown, err
	}
	f := fateOf(k.sent, all)
	meant := !k.piped && (f == fateRuns || k.sent.Recent()) && !overtaken(k.sent, all)
	if f != fateVoid {
		k.note("this command has sent the order " + k.sent.ID + " before, and gives no second order")
		f, err = k.await(ctx)
		if err != nil && exit.Of(err).Code == exit.Timeout && !k.sent.Recent() { // the board may be dead for good
			f, err = fateUnknown, nil
		}
		if err != nil || f == fateResumable && meant {
			return f, err
		}
	}
	fleet.Forget(k.digest)
	check, resume := problem.CompareRestore, problem.ResumeRestore
	if k.verb == bootstrap.CommandDelete {
		check, resume = problem.CountDeletion, problem.ResumeDeletion
	}
	hint := check.Remedy().Then(problem.NewOrder.Remedy()).String()
	switch {
	case f == fateVoid:
		back()
	case f == fateDone && !meant:
		err = outdated(k.sent, "its order "+k.sent.ID+" has run to its end", check.Remedy())
	case f == fateResumable:
		err = outdated(k.sent, "its order "+k.sent.ID+" has stopped halfway", resume.Remedy(k.sent.Board.Name, k.sent.ID))
	case f == fateStopped:
		err = exit.Fail("the order "+k.sent.ID+" has stopped before its end, and cannot be resumed", hint)
	case f == fateUnknown:
		err = exit.Fail("it is not known what has become of the order "+k.sent.ID, hint)
	}
	return f, err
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
func (a *app) sourceName(source string) (name string, piped bool) {
	if a.laptop.fleet == nil || source == standardStream {
		return source, true
	}
	f, err := regular.Open(source)
	if err != nil {
		return source, isFile(source)
	}
	defer f.Close()
	sum := sha256.New()
	_, _ = io.Copy(sum, f) // the upload reports errors
	return string(sum.Sum(nil)), false
}
