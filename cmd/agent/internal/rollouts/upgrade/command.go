package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/rollouts/trial"
	"muster/internal/debfile"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// Options say which upgrade is wanted.
type Options struct {
	NewDeb string
	OldDeb string // "": the package that the board has kept
	ID     string // Change.ID of a signed upgrade; "": "package-" and the version
}

// Owner is who has asked for the upgrade. A method's error ends the command.
type Owner interface {
	ConfirmUpgrade(ctx context.Context, s control.Status, old, next debfile.Package) error
	ConfirmRollback(ctx context.Context, old, failed string) error
	InstalledAlready(version string) error
}

// Command is one run of `agent upgrade`.
type Command struct {
	Options
	Dir    Dir
	RunDir string
	Agent  *control.Client
	Owner  Owner
	Say    func(string)

	said string
}

// say drops empty lines and repetitions.
func (c *Command) say(text string) {
	if text != "" && text != c.said {
		c.Say(plain.Capital(text))
		c.said = text
	}
}

// Run returns when the package has passed on this board, or the board has gone back. If ctx ends after the
// installation has begun, the guard goes on alone. Exit code 5 means that nothing was installed.
func (c *Command) Run(ctx context.Context) error {
	next, err := Open(c.NewDeb)
	if err != nil {
		return err
	}
	unlock, err := c.Dir.Lock()
	if err != nil {
		return err
	}
	defer unlock()
	switch note, err := c.Dir.Note(); {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return err
	case note.Attempt.Change.From == next.Version && c.ID == "" && (note.Step == Checking ||
		note.Step == Passed) && c.agentIsDead(ctx):
		return c.rollBack(ctx, note, next)
	case note.Attempt.Change.To != next.Version:
		return refuse(problem.UpgradeUnderWay.Remedy(Unit), "the upgrade to %s is in progress on this board",
			note.Attempt.Change)
	default:
		if err := Resume(ctx); err != nil && !note.Ended {
			return err
		}
		return c.followGuard(ctx, next.Version)
	}
	board, err := ReadBoard(ctx)
	if err == nil {
		err = board.Takes(next)
	}
	if err != nil {
		return err
	}
	if board.Version == next.Version {
		if _, _, missing := c.Dir.WayBack(board, ""); missing != nil {
			if err := c.Dir.Keep(ctx, c.NewDeb, next); err != nil {
				return err
			}
		}
		return c.Owner.InstalledAlready(next.Version)
	}
	// Only root's own command may skip the lock, never a signed upgrade.
	if order, _ := debfile.Compare(next.Version, board.Version); order < 0 && c.ID == "" && c.agentIsDead(ctx) {
		return c.rollBack(ctx, c.Dir.NoteOfInstalled(board, next), next)
	}
	old, err := c.prepare(ctx, board, next)
	if err != nil {
		return err
	}
	attempt := trial.New(rollout.Change{ID: cmp.Or(c.ID, "package-"+next.Version), Kind: rollout.Package,
		From: old.Version, To: next.Version, Etcd: next.EtcdMinor()})
	if err := c.begin(ctx, attempt, old, next); err != nil {
		// The agent also frees the lock by itself, a little later.
		leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		_, _ = attempt.Until(leaving, c.Agent, rollout.StageWithdraw, "", func(r rollout.Reply, err error) bool {
			return err == nil && r.Phase == ""
		})
		if c.Dir.Discard(attempt.Change); ctx.Err() != nil {
			return exit.Fail("interrupted", "nothing was installed")
		}
		return err
	}
	return c.followGuard(ctx, next.Version)
}

// prepare checks the change, asks the owner, and makes root's copies. It returns the package to go back to.
func (c *Command) prepare(ctx context.Context, board Board, next debfile.Package) (debfile.Package, error) {
	oldFile, old, err := c.Dir.WayBack(board, c.OldDeb)
	if err != nil {
		return old, err
	}
	status, err := c.Agent.StatusForChange(ctx)
	if err != nil {
		return old, err
	}
	if err := cmp.Or(board.Check(old, next, status.Board.Version),
		c.Dir.Room(old, next, old.Size+next.Size)); err != nil {
		return old, err
	}
	if err := c.Owner.ConfirmUpgrade(ctx, status, old, next); err != nil {
		return old, err
	}
	if err := c.Dir.Keep(ctx, oldFile, old); err != nil {
		return old, err
	}
	return old, c.Dir.Keep(ctx, c.NewDeb, next)
}

// begin waits for the rollout lock, and hands the upgrade to the guard.
func (c *Command) begin(ctx context.Context, attempt trial.Attempt, old, next debfile.Package) error {
	reply, err := attempt.Until(ctx, c.Agent, rollout.StageWait, "", func(r rollout.Reply, err error) bool {
		switch {
		case r.Refusal != "" || r.Phase == rollout.Granted:
			return true
		case err != nil:
			c.say(`waiting: the agent is not responding. If this lasts, run "systemctl status muster" on this board`)
		case r.Why != "" && r.Hint != "":
			c.say("waiting: " + r.Why + "; " + r.Hint)
		case r.Why != "":
			c.say("waiting: " + r.Why)
		}
		return false
	})
	if err != nil {
		return err
	}
	if reply.Refusal != "" {
		return refuse(problem.UpgradeNotTaken.Remedy(), "%s", reply.Refusal)
	}
	return attempt.During(ctx, c.Agent, rollout.StageWait, func() error {
		// The wait may have taken days.
		board, err := ReadBoard(ctx)
		if err == nil {
			err = cmp.Or(board.Check(old, next, reply.Version), c.Dir.Room(old, next, 0))
		}
		if err != nil {
			return err
		}
		note := Note{Attempt: attempt, Gate: reply.Gate, OldEtcd: old.EtcdMinor(), Step: Ready}
		if s, err := c.Agent.StatusForChange(ctx); err == nil && s.Board.Role == "standby" {
			// The new version is not to blame for a snapshot that the old one cannot restore either.
			if note.Rehearse, err = Rehearse(ctx, c.Agent); err != nil {
				c.say("skipping the snapshot restore test of the new version, because it fails with the current " +
					"version too: " + err.Error())
			}
		}
		return c.Dir.Hand(ctx, note)
	})
}

// followGuard shows the guard's steps, and returns its verdict.
func (c *Command) followGuard(ctx context.Context, wanted string) error {
	var shown Note
	for range poll.Every(ctx, poll.Often) {
		note, err := c.Dir.Note()
		if errors.Is(err, fs.ErrNotExist) {
			if note, err = c.Dir.Outcome(); err == nil {
				return c.verdict(note, wanted)
			}
		}
		if err != nil {
			return err
		}
		if note != shown {
			shown = note
			c.say(note.String())
		} else if note.Step == Checking {
			asking, cancel := context.WithTimeout(ctx, time.Second)
			p, _ := c.Agent.Ask(asking, control.GetRollout) // the agent restarts meanwhile
			cancel()
			c.say(p.Why)
		}
	}
	return exit.Fail("interrupted",
		"the upgrade continues in the background, and rolls back if it fails. Run the same command again to watch it")
}

func (c *Command) verdict(n Note, wanted string) error {
	const logs = "run `journalctl -u muster -u " + Unit +
		"` to see what happened (a reboot may have cleared the journal)"
	switch change := n.Attempt.Change; n.Step {
	case Passed:
		c.say(n.String())
		if left := n.probation().Left; left > 0 {
			c.say(fmt.Sprintf("if the new version fails within the next %v (the rollback window), this board rolls "+
				"back automatically", plain.Duration(left)))
		}
		return nil
	case WentBack:
		if n.Trouble != "" {
			return exit.Fail(n.String()+". Reason for the rollback: "+n.Why, logs)
		}
		if change.From == wanted {
			c.say("rolled back: version " + wanted + " is running again")
			return nil
		}
		return exit.New(exit.Failed,
			fmt.Errorf("%s failed, and this board rolled back to %s: %s", change, change.From, n.Why),
			logs+". That version is blocked on all boards until you run `agent rollout resume`")
	case Withdrawn:
		return refuse(problem.RunAgain.Remedy(), "%s", n.String())
	}
	return exit.Fail(n.String(), logs+". Fix the cause, or install a corrected version with apt. Then run `agent "+
		"rollout resume`")
}
