package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/wording"
)

func (g *Group) rolloutCommand() *cobra.Command {
	var format string
	var watch bool
	cmd := &cobra.Command{
		Use:   "rollout",
		Short: "Show the progress of a fleet-wide change",
		Long: `Shows the progress of a settings change, an upgrade or a reboot on each board.
On a terminal, or with --watch, it keeps reporting until the rollout ends. The
exit code is 1 if the rollout is halted or has failed.

To start a rollout, run "agent profile set KEY=VALUE",
"agent upgrade NEW.deb --all" or "agent reboot --all".`,
		Args: cli.KnownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if watch && format == "json" {
				return exit.Usage("use only one of them", "--watch cannot be combined with -o json")
			}
			p, err := g.Client().Ask(cmd.Context(), control.GetRollout)
			if err != nil {
				return err
			}
			if format == "json" {
				return output.WriteJSON(g.Stdout, p)
			}
			if p.State == rollout.Running && (watch || output.IsTerminal(g.Stdout)) {
				ctx, stop := cli.UntilSignal(cmd.Context())
				defer stop()
				ended := func(_ context.Context, p control.Rollout) bool { return p.State != rollout.Running }
				if last := g.followRollout(ctx, ended); last.Informed {
					p = last
				}
			}
			if _, err := io.WriteString(g.Stdout, rolloutText(p, g.Reader())); err != nil {
				return err
			}
			if p.State == rollout.Halted || p.State == rollout.Stopped {
				return exit.Silent(exit.Failed)
			}
			return nil
		},

		SuggestionsMinimumDistance: 2,
	}
	cli.AddOutputFlag(cmd, &format)
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "follow the rollout even if stdout is not a terminal")
	cmd.AddCommand(g.rolloutSignCommand(), g.rolloutStartCommand(), g.rolloutFollowCommand(), g.rolloutActCommand())
	cmd.AddCommand(g.rolloutResumeCommand(), g.rolloutCancelCommand(), g.rolloutConfirmCommand())
	return cmd
}

// rolloutText is the progress for a person.
func rolloutText(p control.Rollout, r wording.Reader) string {
	p.Text = r.Problem(p.Problem())
	p = output.Escaped(p)
	var b strings.Builder
	field := output.FieldWriter(&b, output.Palette(false))
	field("rollout", p.Text)
	if p.Hint != "" {
		field("hint", r.Remedy(p.Remedy()))
	}
	field("step", r.Reported(p.Why))
	if p.Probation != nil {
		field("probation", r.Reported(p.Probation.String()))
	}
	if p.Edition > 0 {
		field("settings", fmt.Sprintf("revision %d", p.Edition))
	}
	if p.State == rollout.Idle || p.State == rollout.Stopped {
		return b.String()
	}
	b.WriteByte('\n')
	t := output.NewTable(&b)
	fmt.Fprintln(t, "BOARD\tSTEP")
	for _, board := range p.Boards {
		fmt.Fprintf(t, "%s\t%s\n", board.Name, p.StepWords(board))
	}
	t.Flush()
	return b.String()
}

// followRollout prints the rollout's news until done is true or ctx ends, and returns the last progress. The agent
// restarts meanwhile, so errors are ignored.
func (g *Group) followRollout(ctx context.Context, done fleetwide.Ended) (last control.Rollout) {
	g.Laptop.Fleet.ExpectRestarts()
	say, news := g.ProgressLines(), rolloutProgress{said: map[string]bool{}, busy: g.Now()}
	for range poll.Every(ctx, poll.Often) {
		if p, err := g.Client().Ask(ctx, control.GetRollout); err == nil && p.Informed {
			if last = p; done(ctx, p) {
				return last
			}
			p.Text = g.Reader().Problem(p.Problem())
			for _, line := range news.of(p, g.Now()) {
				say(plain.Capital(line))
			}
		}
	}
	return last
}

// rolloutProgress picks the lines worth printing: one per board, batch or rollback, each failure, and a wait that
// lasts. Gossip metadata and readings of the lock arrive in any order, so the text alone would go back and forth.
type rolloutProgress struct {
	said    map[string]bool
	busy    time.Time // when a board last held the lock
	edition int64     // the highest so far; a lower one is a rollback
}

func (n *rolloutProgress) of(p control.Rollout, now time.Time) (lines []string) {
	const worthALine = 5 * time.Second
	once := func(subject, line string) {
		if !n.said[subject] {
			n.said[subject], lines = true, append(lines, line)
		}
	}
	if p.State != rollout.Running {
		return nil
	}
	for _, failure := range p.Failures {
		once(failure, failure)
	}
	n.edition = max(n.edition, p.Edition)
	switch b, batch := boardAtWork(p); {
	case b.Name != "":
		n.busy = now
		back := b.Step == string(rollout.StepBack) || p.Edition < n.edition
		once(fmt.Sprintln(b.Name, batch, back, n.edition), p.Text)
	case now.Sub(n.busy) > worthALine:
		once(p.Text, p.Text)
	}
	return lines
}

// boardAtWork returns the board that is in its change, or that hosts a batch; zero if there is none.
func boardAtWork(p control.Rollout) (board rollout.BoardProgress, batch bool) {
	others := 0
	for _, b := range p.Boards {
		switch {
		case !rollout.Step(b.Step).Holds():
		case p.Holder != nil && b.Name == *p.Holder:
			board = b
		default:
			board, others = cmp.Or(board, b), others+1
		}
	}
	return board, others > 1
}

func (g *Group) rolloutResumeCommand() *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "resume",
		Short: "Resume a halted rollout with the next board",
		Long: `Releases the rollout lock held by a board that has not come back, or whose
command failed. The next board then applies the same change, so first make sure
that the change did not cause the problem. To stop the rollout instead, run
"agent rollout cancel".

After a failed upgrade, this command also clears the record of the failure, so
that you can try the same version again.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			p, err := g.Client().Ask(cmd.Context(), control.GetRollout)
			if err != nil {
				return err
			}
			// Only a person at a terminal is asked: a script has made up its mind.
			if p.State == rollout.Halted && p.Holder != nil && g.CanConfirm(yes) == nil {
				text := "This will resume the rollout with the next board. If the change is what broke " + *p.Holder +
					", it will break the next board too."
				if err := g.Confirm(cmd.Context(), yes, text); err != nil {
					return err
				}
			}
			if err := beginResume(g.Laptop.Fleet, p); err != nil {
				return refusedRollout(err)
			}
			err = g.resume(cmd.Context(), false, "no rollout was halted. Any board that has not applied the fleet's "+
				"settings will try again")
			if err != nil {
				return err
			}
			g.Laptop.Fleet.Forget(resumeDigest)
			if len(p.Failures) > 0 && p.Holder == nil {
				return g.Println("If the fleet has rolled the change back, it will not try again on its own. Fix the " +
					"cause, and then repeat the command that started the change")
			}
			return nil
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (g *Group) rolloutCancelCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "cancel",
		Short: "Cancel the running rollout",
		Long: `Cancels a settings change, an upgrade or a reboot. If an offline board holds the
rollout lock, the lock is released.

Boards that have applied the new settings roll back, one at a time. Boards that
have been upgraded keep the new version. So do boards that are still waiting to
roll back after a failed upgrade. Any waiting "agent upgrade" or "agent reboot"
exits with code 5. All boards refuse the same change until you run
"agent rollout resume".`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return g.resume(cmd.Context(), true, "there is nothing to cancel")
		},
	}
}

func (g *Group) resume(ctx context.Context, cancel bool, nothing string) error {
	done, err := g.Client().Call(ctx, control.ResumeRollout, control.Resumption{Cancel: cancel})
	if err != nil {
		return refusedRollout(err)
	}
	for i, line := range done {
		done[i] = plain.Capital(line)
	}
	return g.Println(output.Printable(cmp.Or(strings.Join(output.Escaped(done), "\n"),
		plain.Capital(nothing))))
}

func (g *Group) rolloutConfirmCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm",
		Short: "Allow the last member to upgrade to a new minor version of etcd",
		Long: `Once all members run a new minor version of etcd, etcd converts its data, and
the boards can no longer be downgraded. The upgrade therefore pauses before the
last member. This command saves a verified snapshot on this board, and then lets
the upgrade continue.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			saved, err := g.Client().Ask(cmd.Context(), control.ConfirmRollout)
			if err != nil {
				return refusedRollout(err)
			}
			return g.Println(fmt.Sprintf("Saved and verified snapshot %s (revision %d). The last member will now be "+
				"upgraded", saved.Name,
				saved.Revision))
		},
	}
	cmd.Flags().BoolP("yes", "y", false, "has no effect, because this command does not ask for confirmation")
	return cmd
}

// refusedRollout gives a refusal without a remedy the hint that fits rollouts.
func refusedRollout(err error) error {
	if !errors.Is(err, control.ErrRefused) {
		return err
	}
	return exit.OfRefusal(err, problem.RolloutUnchanged.Remedy())
}

// awaitRollout follows a rollout that this command has started. cancelling says what "agent rollout cancel" would do.
func (g *Group) awaitRollout(ctx context.Context, timeout time.Duration, cancelling string,
	ended fleetwide.Ended) (control.Rollout, error) {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	waiting := ctx
	if timeout > 0 {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	goesOn := problem.Hint("the rollout continues in the background. Run \"agent rollout\" to see its progress\n"+
		`"agent rollout cancel" {EFFECT}`, cancelling)
	switch p := g.followRollout(waiting, ended); {
	case ctx.Err() != nil:
		return p, exit.Fail("interrupted", goesOn)
	case waiting.Err() != nil && g.Laptop.Unreached() != nil:
		return p, exit.New(exit.Timeout, fmt.Errorf("timed out after %v: %w", plain.Duration(timeout),
			g.Laptop.Unreached()), goesOn)
	case waiting.Err() != nil:
		waits := p.Problem()
		err := fmt.Errorf("timed out after %v: %s", plain.Duration(timeout), waits.Fault)
		return p, exit.New(exit.Timeout, waits.Remedy.For(err), goesOn)
	case p.State == rollout.Halted:
		return p, exit.Fail(p.Text, p.Remedy())
	default:
		return p, nil
	}
}
