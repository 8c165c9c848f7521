package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/trial"
	"muster/cmd/agent/internal/upgrade"
	"muster/internal/debfile"
	"muster/internal/rollout"
)

type upgradeOptions struct {
	newDeb string
	oldDeb string // "": the package that the board has kept
	id     string // Change.ID; "": "package-" and the version
	yes    bool
}

func (a *app) upgradeVerb() *cobra.Command {
	var o upgradeOptions
	var unit upgradeUnit
	cmd := &cobra.Command{
		Use:   "upgrade NEW.deb",
		Short: "Upgrade this board, and roll back if its health check fails",
		Long: `Waits for the rollout lock, installs the package, and returns when the board has
passed its health check. The command is safe to run on all boards at once. If
the check fails, the previous package is reinstalled and the exit code is 1;
boards that are still waiting exit with 5. A newer version then stays on
probation: if it dies or keeps crashing, the boards go back by themselves.

The first upgrade needs the package of the running version as --from. Later
upgrades use the copy that the board keeps. Once the installation has begun, it
is finished or undone even if the command ends or the power fails. If the agent
is dead, an earlier version is installed at once, without the lock.`,
		Example: `  sudo agent upgrade muster_0.2.0_arm64.deb --from muster_0.1.0_arm64.deb
  sudo agent upgrade muster_0.3.0_arm64.deb --yes`,
		GroupID: groupChange,
		Args: func(_ *cobra.Command, args []string) error {
			if unit == (upgradeUnit{}) && len(args) != 1 {
				return fmt.Errorf("takes one package file, got %d", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if unit != (upgradeUnit{}) {
				return a.runUpgradeUnit(cmd.Context(), unit)
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			o.newDeb = args[0]
			return a.upgrade(ctx, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.oldDeb, "from", "", "the package `OLD.deb` of the running version, for a rollback")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	unit.addFlags(cmd)
	return cmd
}

func errUpgradeNeedsRoot() error {
	return &failure{code: exitFailed, err: errors.New("only root may install a package"),
		hint: "run the same command with sudo"}
}

// upgrade returns when the package has passed on this board, or the board has gone back. If ctx ends after the
// installation has begun, the guard goes on alone. Exit code 5 means that nothing was installed.
func (a *app) upgrade(ctx context.Context, o upgradeOptions) error {
	err := a.upgradeIn(ctx, upgrade.DefaultDir, o)
	if refusal, ok := errors.AsType[*upgrade.Refusal](err); ok {
		return &failure{code: exitRefused, err: err, hint: refusal.Hint}
	}
	return err
}

func (a *app) upgradeIn(ctx context.Context, dir upgrade.Dir, o upgradeOptions) error {
	if !a.service.isRoot() {
		return errUpgradeNeedsRoot()
	}
	next, err := upgrade.Open(o.newDeb)
	if err != nil {
		return err
	}
	unlock, err := dir.Lock()
	if err != nil {
		return err
	}
	defer unlock()
	say := changedLines(a.progressLines())
	switch note, err := dir.Note(); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case note.Attempt.Change.From == next.Version && o.id == "" && (note.Step == upgrade.Checking ||
		note.Step == upgrade.Passed) && a.agentIsDead(ctx):
		return a.takeBack(ctx, dir, note, next, o, say)
	case note.Attempt.Change.To != next.Version:
		return &upgrade.Refusal{Why: "the upgrade to " + note.Attempt.Change.String() + " is in progress on this board",
			Hint: "wait for its end; `journalctl -u " + upgrade.Unit + "` shows how far it is"}
	default:
		if err := upgrade.Resume(ctx); err != nil && !note.Ended {
			return err
		}
		return a.followGuard(ctx, dir, next.Version, say)
	}
	board, err := upgrade.ReadBoard(ctx)
	if err == nil {
		err = board.Takes(next)
	}
	if err != nil {
		return err
	}
	if board.Version == next.Version {
		if _, _, missing := dir.WayBack(board, ""); missing != nil {
			if err := dir.Keep(ctx, o.newDeb, next); err != nil {
				return err
			}
		}
		return a.sayln("version " + next.Version + " is installed already")
	}
	// Only root's own command may skip the lock, never a signed order.
	if order, _ := debfile.Compare(next.Version, board.Version); order < 0 && o.id == "" && a.agentIsDead(ctx) {
		return a.takeBack(ctx, dir, dir.NoteOfInstalled(board, next), next, o, say)
	}
	old, err := a.prepareUpgrade(ctx, dir, board, next, o)
	if err != nil {
		return err
	}
	attempt := trial.New(rollout.Change{ID: cmp.Or(o.id, "package-"+next.Version), Kind: rollout.Package,
		From: old.Version, To: next.Version, Etcd: next.EtcdMinor()})
	if err := a.beginUpgrade(ctx, dir, attempt, old, next, say); err != nil {
		// The agent also frees the lock by itself, a little later.
		leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		_, _ = attempt.Until(leaving, a.client(), rollout.StageWithdraw, "", func(r rollout.Reply, err error) bool {
			return err == nil && r.Phase == ""
		})
		if dir.Discard(attempt.Change); ctx.Err() != nil {
			return &failure{code: exitFailed, err: errors.New("interrupted"), hint: "nothing was installed"}
		}
		return err
	}
	return a.followGuard(ctx, dir, next.Version, say)
}

// changedLines drops empty lines and repetitions.
func changedLines(say func(string)) func(string) {
	said := ""
	return func(text string) {
		if text != "" && text != said {
			say(text)
			said = text
		}
	}
}

// prepareUpgrade checks the change, asks the owner, and makes root's copies. It returns the package to go back to.
func (a *app) prepareUpgrade(ctx context.Context, dir upgrade.Dir, board upgrade.Board, next debfile.Package,
	o upgradeOptions) (debfile.Package, error) {
	oldFile, old, err := dir.WayBack(board, o.oldDeb)
	if err != nil {
		return old, err
	}
	status, err := a.client().StatusToOrder(ctx)
	if err != nil {
		return old, err
	}
	if err := cmp.Or(board.Check(old, next, status.Board.Version), dir.Room(old, next, old.Size+next.Size),
		a.canConfirm(o.yes)); err != nil {
		return old, err
	}
	if err := a.confirm(ctx, o.yes, upgradeText(status, old, next)); err != nil {
		return old, err
	}
	if err := dir.Keep(ctx, oldFile, old); err != nil {
		return old, err
	}
	return old, dir.Keep(ctx, o.newDeb, next)
}

// upgradeText says what the upgrade will do.
func upgradeText(s control.Status, old, next debfile.Package) string {
	verb := "goes"
	if order, err := debfile.Compare(next.Version, old.Version); err == nil && order < 0 {
		verb = "goes down"
	}
	text := fmt.Sprintf("%s %s from version %s to %s in its turn, and back if it is not healthy then.", thisBoard(s),
		verb, old.Version, next.Version)
	if s.Board.Role == "voter" && len(s.Members) == 1 {
		text += " It is the only voter, so the cluster stops while it restarts."
	}
	if next.EtcdMinor() > old.EtcdMinor() {
		text += fmt.Sprintf(" etcd goes from 3.%d to 3.%d: the last member waits for `agent rollout confirm`, which "+
			"ends the way back.", old.EtcdMinor(), next.EtcdMinor())
	}
	return text
}

// beginUpgrade waits for the rollout lock, and hands the upgrade to the guard.
func (a *app) beginUpgrade(ctx context.Context, dir upgrade.Dir, attempt trial.Attempt, old, next debfile.Package,
	say func(string)) error {
	agent := a.client()
	reply, err := attempt.Until(ctx, agent, rollout.StageWait, "", func(r rollout.Reply, err error) bool {
		switch {
		case r.Refusal != "" || r.Phase == rollout.Granted:
			return true
		case err != nil:
			say("waiting: the agent does not answer")
		case r.Why != "" && r.Hint != "":
			say("waiting: " + r.Why + "; " + r.Hint)
		case r.Why != "":
			say("waiting: " + r.Why)
		}
		return false
	})
	if err != nil {
		return err
	}
	if reply.Refusal != "" {
		return &upgrade.Refusal{Why: reply.Refusal, Hint: "nothing was installed, and `agent rollout` shows the state; " +
			"a failed version can be tried again after `agent rollout resume`"}
	}
	return attempt.During(ctx, agent, rollout.StageWait, func() error {
		// The wait may have taken days.
		board, err := upgrade.ReadBoard(ctx)
		if err == nil {
			err = cmp.Or(board.Check(old, next, reply.Version), dir.Room(old, next, 0))
		}
		if err != nil {
			return err
		}
		note := upgrade.Note{Attempt: attempt, Gate: reply.Gate, OldEtcd: old.EtcdMinor(), Step: upgrade.Ready}
		if s, err := agent.StatusToOrder(ctx); err == nil && s.Board.Role == "standby" {
			// The new version is not to blame for a snapshot that the old one cannot restore either.
			if note.Rehearse, err = upgrade.Rehearse(ctx, agent); err != nil {
				say("the new version will not be tried on a snapshot: " + err.Error())
			}
		}
		return dir.Hand(ctx, note)
	})
}

// followGuard shows the guard's steps, and returns its verdict.
func (a *app) followGuard(ctx context.Context, dir upgrade.Dir, wanted string, say func(string)) error {
	var shown upgrade.Note
	for tick := time.Tick(pollEvery); ; {
		note, err := dir.Note()
		if errors.Is(err, fs.ErrNotExist) {
			if note, err = dir.Outcome(); err == nil {
				return upgradeVerdict(note, wanted, say)
			}
		}
		if err != nil {
			return err
		}
		if note != shown {
			shown = note
			say(note.String())
		} else if note.Step == upgrade.Checking {
			asking, cancel := context.WithTimeout(ctx, time.Second)
			p, _ := a.client().Rollout(asking) // the agent restarts meanwhile
			cancel()
			say(p.Why)
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return &failure{code: exitFailed, err: errors.New("interrupted"),
				hint: "the upgrade goes on, and goes back if it fails; the same command follows it again"}
		}
	}
}

func upgradeVerdict(n upgrade.Note, wanted string, say func(string)) error {
	const logs = "`journalctl -u muster -u " + upgrade.Unit + "` shows what happened"
	switch c := n.Attempt.Change; n.Step {
	case upgrade.Passed:
		if say(n.String()); n.ProbationLength() > 0 {
			say(fmt.Sprintf("it is on probation for %v; if it fails, this board goes back by itself",
				n.ProbationLength()))
		}
		return nil
	case upgrade.WentBack:
		if n.Trouble != "" {
			return &failure{code: exitFailed, err: fmt.Errorf("version %s was installed, but %s", c.From, n.Trouble),
				hint: logs}
		}
		if c.From == wanted {
			say("version " + wanted + " runs again")
			return nil
		}
		return &failure{code: exitFailed,
			err:  fmt.Errorf("%s failed, and this board went back to %s: %s", c, c.From, n.Why),
			hint: logs + "; no board takes that version until `agent rollout resume`"}
	case upgrade.Withdrawn:
		return &upgrade.Refusal{Why: n.String(), Hint: "run the command again"}
	}
	return &failure{code: exitFailed, err: errors.New(n.String()), hint: logs + "; repair the cause, or install " +
		"a corrected version with apt; then run `agent rollout resume`"}
}
