package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
	"muster/systemd"
)

// rehearseTimeout bounds the restore of a snapshot on a slow card.
const rehearseTimeout = 15 * time.Minute

// Runner is the guard's process.
type Runner struct {
	Dir      Dir
	StateDir string
	Agent    *control.Client
	Log      io.Writer
	// DataEtcd returns the minor version of etcd that the stopped member's data needs; 0 without data.
	DataEtcd func(context.Context) (int, error)

	dpkg   dpkg
	stored Note
	owed   bool // the owner's hold must be set again
}

// Run leads the upgrade of the note to its end, and removes the guard. Without a note it only removes the guard.
func (r *Runner) Run(ctx context.Context) error {
	unlock, err := r.Dir.lockGuard()
	if err != nil {
		return err
	}
	defer unlock()
	defer r.dpkg.unlock()
	if r.stored, err = r.Dir.Note(); errors.Is(err, fs.ErrNotExist) {
		return r.Dir.uninstall(ctx, guardHelper)
	} else if err != nil {
		return err
	}
	r.recoverHold(ctx)
	g := start(r.stored, time.Now())
	if g.Step == Ready || g.Step == Checking {
		g.Conditions = conditions()
	}
	g = r.store(g)
	for !g.Ended {
		do, stage := wait, g.stage()
		if _, err := g.Attempt.UntilFor(ctx, r.Agent, stage, g.reason(), func(reply rollout.Reply, _ error) bool {
			// The proof comes second, so that the agent hears its result before the guard ends.
			if g, do = g.next(time.Now(), reply); g.proves() {
				g = g.witness(time.Now(), observeAfterRollback(ctx, g.Note, reply))
			}
			return do != wait || g.Note != r.stored
		}); err != nil {
			return err
		}
		if g = r.store(g); do != wait {
			err := r.act(ctx, g, do)
			if ctx.Err() != nil {
				return ctx.Err() // a shutdown is no verdict
			}
			g = r.store(g.after(do, time.Now(), err))
		}
	}
	r.settleHold(ctx)
	if err := r.Dir.closeNote(g.Note); err != nil {
		return err
	}
	return r.Dir.uninstall(ctx, guardHelper)
}

// store writes the note if it has changed. Only the installation depends on that: going back must work on a full disk.
func (r *Runner) store(g guard) guard {
	if g.Note == r.stored {
		return g
	}
	if g.Step != r.stored.Step || g.Trouble != r.stored.Trouble {
		fmt.Fprintln(r.Log, g.Note)
	}
	r.stored = g.Note
	if err := r.Dir.writeNote(g.Note); err != nil {
		fmt.Fprintf(r.Log, "cannot save the upgrade's progress: %v. Check whether the disk is full or read-only\n", err)
		if g.Step == Installing {
			r.dpkg.unlock()
			return r.store(g.enter(Withdrawn, time.Now(), err.Error()))
		}
	}
	return g
}

func (r *Runner) act(ctx context.Context, g guard, do action) (err error) {
	change := g.Attempt.Change
	switch do {
	case lockDpkg:
		err = r.dpkg.lockAt(ctx, change.From)
	case installNew:
		err = r.installKeepingHold(ctx, change.To)
	case installOld:
		err = r.installKeepingHold(ctx, change.From)
	case askRestart:
		asking, cancel := context.WithTimeout(ctx, restartGrace)
		defer cancel()
		err = r.Agent.Send(asking, control.Restart, control.RestartRequest{})
	case forceRestart:
		err = systemd.Restart(ctx)
	case rehearse:
		_, err = Rehearse(ctx, r.Agent)
	case report:
		// The service must not be stopped for as long as apt works.
		if err = r.dpkg.lock(); !errors.Is(err, errDpkgBusy) {
			err = r.report(ctx, g.Note)
		}
	case inspect:
		if err = r.dpkg.lock(); !errors.Is(err, errDpkgBusy) {
			err = r.inspect(ctx, g.OldEtcd)
		}
	}
	if errors.Is(err, errDpkgBusy) {
		time.Sleep(time.Second)
	} else if err != nil {
		fmt.Fprintf(r.Log, "%s: %v\n", do.failure(), err)
	}
	return err
}

// failure says that the action has failed, and what guard.after does about it.
func (a action) failure() string {
	return map[action]string{
		lockDpkg:     "cannot begin the installation, so the upgrade stops with nothing installed",
		installNew:   "cannot install the new version, so this board starts an automatic rollback",
		askRestart:   "cannot ask the agent to restart, will retry",
		rehearse:     "the new version cannot restore a snapshot, so this board starts an automatic rollback",
		inspect:      "cannot confirm that the previous version can still read etcd's data",
		report:       "cannot record the failed upgrade for the other boards, but the rollback continues",
		installOld:   "cannot reinstall the previous version, will retry",
		forceRestart: "cannot restart the agent, and the upgrade will not try again",
	}[a]
}

// inspect stops the service first: a running etcd locks its database, and could convert it after the look.
func (r *Runner) inspect(ctx context.Context, oldEtcd int) error {
	r.keepLog(ctx)
	if err := systemd.Stop(ctx); err != nil {
		return err
	}
	minor, err := r.DataEtcd(ctx)
	if minor > oldEtcd {
		r.dpkg.unlock()
		return errConverted
	}
	return err
}

// Rehearse has the agent restore its newest snapshot into a temporary server. It reports false if the board keeps none.
func Rehearse(ctx context.Context, agent *control.Client) (restored bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, rehearseTimeout)
	defer cancel()
	list, err := agent.Ask(ctx, control.GetSnapshots)
	if err != nil || len(list.Here) == 0 {
		return false, err
	}
	_, err = agent.Call(ctx, control.RehearseSnapshot, list.Here[0].Name)
	return err == nil, err
}

// String describes the step to the owner.
func (n Note) String() string {
	c := n.Attempt.Change
	if n.Step == WentBack && n.Ended { // nothing is awaited any more
		text := "this board rolled back from version " + c.To + " to " + c.From
		if n.Trouble != "" {
			text += ", but " + n.Trouble
		}
		return text
	}
	text := map[Step]string{
		Ready:      "acquired the rollout lock, so it is this board's turn",
		Installing: "installing version " + c.To,
		Checking:   "version " + c.To + " is installed. Restarting the agent for its health check",
		GoingBack:  "rolling back to version " + c.From + ": " + n.Why,
		Passed:     "version " + c.To + " has passed its health check",
		WentBack:   "version " + c.From + " is installed again. Waiting for the agent to start",
		Withdrawn:  "nothing was installed: " + n.Why,
		Halted:     "version " + c.To + " has failed: " + n.Why,
	}[n.Step]
	if n.Trouble != "" {
		text += " (" + n.Trouble + ")"
	}
	return text
}
