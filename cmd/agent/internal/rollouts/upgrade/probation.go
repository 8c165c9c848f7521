package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/rollouts/trial"
	"muster/internal/debfile"
	"muster/internal/plain"
	"muster/internal/rollout"
	"muster/internal/wholefile"
)

const (
	lookEvery = time.Second
	// storeEvery spares the card. A power cut lengthens the probation by that much at most.
	storeEvery = 10 * time.Minute
)

// probation returns the probation that follows an upgrade. An earlier version gets none: the way back would lead to the
// version that the owner has left.
func (n Note) probation() rollout.Probation {
	c := n.Attempt.Change
	p := rollout.Probation{Change: c, Attempt: n.Attempt.ID, OldEtcd: n.OldEtcd}
	if order, _ := debfile.Compare(c.To, c.From); order > 0 {
		p.Left = n.Gate.ProbationLength()
	}
	return p
}

// Watcher is the process of a probation. It watches the new version from its installation on, and calls the guard to go
// back. While the upgrade has not passed, the probation of the version before stays on the disk, and may go on.
type Watcher struct {
	Dir              Dir
	Attempt          string // of the upgrade that has set the watcher up
	Agent            *control.Client
	StateDir, RunDir string
	Log              io.Writer

	gate   rollout.Watch // of the version that is being checked
	watch  rollout.Watch // of the version that has passed
	stored rollout.Probation
	// conditions are those of the agent's last answer, or of the watcher's start.
	conditions string
}

// Run returns when nothing is on probation any more, and removes the unit.
func (w *Watcher) Run(ctx context.Context) error {
	if err := wholefile.ReadSealed(w.Dir.path("probation.json"), &w.stored); err != nil {
		if w.stored = (rollout.Probation{}); !errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintf(w.Log, "cannot read the saved state of the rollback window: %v. The window may start over. "+
				"No action is needed\n", err)
		}
	}
	w.watch.Probation = w.stored
	defer w.store()
	said := ""
	started := time.Now()
	for range poll.Every(ctx, lookEvery) {
		over, err := w.pass(ctx)
		if over {
			return err
		}
		if err != nil && err.Error() != said && ctx.Err() == nil {
			said = err.Error()
			fmt.Fprintln(w.Log, "error while monitoring the new version for a rollback (retried automatically):", said)
		}
		if p := w.watch.Probation; p.Attempt != w.stored.Attempt || p.Crashes != w.stored.Crashes ||
			w.stored.Left-p.Left >= storeAfter(p.Left, time.Since(started)) {
			w.store()
		}
	}
	return ctx.Err()
}

// storeAfter returns how much of the rollback window may pass unsaved. It is little after a start, because the window
// would otherwise begin again at every power cut of a board that loses power often.
func storeAfter(left, watched time.Duration) time.Duration {
	return min(storeEvery, max(left, time.Minute)/4, max(watched/2, time.Minute))
}

// store writes the probation if it has changed. The watch goes on if the disk is full.
func (w *Watcher) store() {
	if w.stored == w.watch.Probation {
		return
	}
	w.stored = w.watch.Probation
	if err := wholefile.WriteSealed(wholefile.Private(), w.Dir.path("probation.json"), w.stored); err != nil {
		fmt.Fprintf(w.Log, "cannot save the state of the rollback window, but the new version is still monitored: "+
			"%v. Check whether the disk is full or read-only\n", err)
	}
}

func (w *Watcher) pass(ctx context.Context) (over bool, err error) {
	open, err := w.Dir.Note()
	n := open
	if errors.Is(err, fs.ErrNotExist) {
		n, _ = w.Dir.last()
	} else if err != nil {
		return false, err
	}
	own := n.Attempt.ID == w.Attempt
	if own && n.Step == Passed && w.watch.Attempt != w.Attempt {
		w.watch = w.inGate(n)
		fmt.Fprintf(w.Log, "%s will be rolled back automatically if it fails within %v (the rollback window)\n",
			n.Attempt.Change, plain.Duration(w.watch.Left))
	}
	switch {
	case own && open.Step == Checking:
		w.gate = w.inGate(n)
		return false, w.judge(ctx, &w.gate, open)
	case open.Step == Installing || open.Step == Checking || open.Step == GoingBack:
		// Another version is on the disk, and its crashes are not those of the one on probation.
		w.watch = rollout.Watch{Probation: w.watch.Probation}
	case w.watch.Left > 0:
		return false, w.judge(ctx, &w.watch, open)
	case open.Step == "":
		return w.end(ctx)
	}
	return false, nil
}

// inGate returns the watch of the health gate. The probation's time runs only after the gate.
func (w *Watcher) inGate(n Note) rollout.Watch {
	gate, p := w.gate, n.probation()
	p.Crashes, p.Board = gate.Crashes, gate.Board
	gate.Probation = p
	return gate
}

// judge looks at the board once, and calls the guard if the version must go. open is the guard's note, or zero.
func (w *Watcher) judge(ctx context.Context, watch *rollout.Watch, open Note) error {
	sight := w.look(ctx, *watch)
	if ctx.Err() != nil {
		return nil // a shutdown is no verdict
	}
	if sight.Reply.Run != "" || w.conditions == "" {
		w.conditions = conditions()
	}
	var reason rollout.Reason
	*watch, reason = watch.See(time.Now(), sight)
	why := reason.Why
	if r := sight.Reply; why == "" && (r.Run == "" || r.Version == watch.Change.To || open.Step == Checking) {
		return nil
	}
	db, err := readDatabase(ctx)
	switch now, _ := w.Dir.Note(); {
	case err != nil || now.Step != open.Step:
		return err
	case db.version != watch.Change.To: // the owner has installed another version
	case why == "":
		return nil
	default:
		n := Note{Attempt: trial.Attempt{ID: watch.Request().Attempt, Change: watch.Change}, OldEtcd: watch.OldEtcd}
		if open.Attempt.ID == watch.Attempt {
			n = open // the agent's trial is not over
		}
		n.Why, n.Cause, n.Conditions, n.Board, n.Ended = why, reason.Cause, w.conditions, watch.Board, false
		if err := w.Dir.TakeBack(ctx, n); err != nil {
			return fmt.Errorf("%s has failed, but its rollback could not be started: %w", watch.Change, err)
		}
		fmt.Fprintf(w.Log, "rolling back %s: %s\n", watch.Change, why)
	}
	watch.Left = 0
	return nil
}

// end removes the unit, unless the next upgrade is setting it up.
func (w *Watcher) end(ctx context.Context) (over bool, err error) {
	unlock, err := w.Dir.flock("guard.lock", syscall.LOCK_EX|syscall.LOCK_NB)
	if err != nil {
		return false, nil
	}
	defer unlock()
	fmt.Fprintln(w.Log, "the rollback window is over (it expired, or the new version was rolled back or replaced), "+
		"so the installed version will not be rolled back automatically")
	return true, w.Dir.uninstall(ctx, probationHelper)
}
