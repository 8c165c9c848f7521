package membership

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (g *Group) leaveCommand() *cobra.Command {
	return g.boardCommand(g.leave, &cobra.Command{
		Use:        "leave",
		Short:      "Remove this board from the cluster, and disable its service",
		SuggestFor: []string{"remove"},
		Long: `Removes this board from the cluster. The command transfers leadership, removes
the etcd member, moves its data to the archive, and stops and disables the
service. If there is a standby, it replaces the member automatically.
"agent join" adds the board again, without its data.

The command is refused (exit code 5) if the cluster would lose its quorum or the
only copy of its data, or while a rollout is changing this board.

The service is disabled first, so that the board does not rejoin after a power
cut. If the command is refused, the service is enabled again.

Once the removal has started, it continues even if this command times out (exit
code 4) or is interrupted. Run the command again to wait for the removal and
stop the service. An agent that runs without the service (join --foreground)
stays idle after its board has left, until you stop it.

From a laptop, the command also removes the board from the fleet's lists.`,
		Example: `  agent leave                 ask for confirmation first
  agent leave --yes           do not ask, for scripts
  agent leave --board lab-4   from a laptop`,
	})
}

func (g *Group) leave(ctx context.Context, o boardOptions) error {
	if g.Laptop.Fleet != nil {
		return g.leaveFromLaptop(ctx, o)
	}
	before, err := g.Client().StatusForChange(ctx)
	if errors.Is(err, control.ErrNoAgent) && !errors.Is(err, fs.ErrPermission) {
		return exit.New(exit.NoAgent, err,
			`this is normal if the board has already left the fleet. Otherwise, start the agent with "systemctl `+
				`start muster". If this is your laptop, name the board that should leave with --board`)
	}
	if err != nil {
		return err
	}
	service, err := g.Service.Serves(ctx, control.SocketPath(g.Global.RunDir))
	if err != nil {
		return exit.New(exit.Failed, fmt.Errorf("cannot determine whether systemd runs the agent: %w", err),
			`nothing was changed. Run the command again. If it still fails, check "systemctl status muster"`)
	}
	if output.HasLeft(before) {
		say := g.ProgressLines()
		say("This board has already left the fleet")
		return g.stayOut(ctx, service, say)
	}
	if err := checkDatabaseMayLose(before); err != nil {
		return err
	}
	announce, err := g.ConfirmOperation(ctx, o.Yes, leaveText(before))
	if err != nil {
		return err
	}
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	disabled := false
	if service {
		if disabled, err = g.Service.Disable(ctx); err != nil {
			f := exit.New(exit.Failed, fmt.Errorf("cannot disable the service: %w", err),
				"this board has not started to leave. Run the command as root")
			return g.enableAgain(ctx, disabled && ctx.Err() != nil, f)
		}
	}
	say := g.ProgressLines()
	if begun, failed := g.requestLeave(ctx, before, o.Timeout, announce, say); failed != nil {
		return g.enableAgain(ctx, disabled && !begun, failed)
	}
	return g.stayOut(ctx, service, say)
}

// leaveText says what is about to happen to whom.
func leaveText(s control.Status) string {
	does, cluster := "will leave its fleet", ""
	if s.Fleet != nil {
		does, cluster = "will leave", " cluster "+s.Fleet.Cluster
	}
	if s.Board.Role == "voter" || s.Board.Role == "learner" {
		does = "will stop being an etcd member"
		if cluster != "" {
			cluster = " of" + cluster
		}
	}
	if seats := output.SeatCount(s); seats != "" {
		cluster += " (" + seats + ")"
	}
	return output.ThisBoard(s) + " " + does + cluster + ". It will not rejoin automatically." +
		output.HandOverText(s)
}

// requestLeave asks the board to leave, unless it is already leaving, and follows it to the end. begun reports whether
// the board was seen to start leaving. From then on the request stays in effect.
func (g *Group) requestLeave(ctx context.Context, before control.Status, timeout time.Duration, announce func(),
	say func(string)) (begun bool, failed *exit.Failure) {
	begun = before.Board.State == output.StateLeave
	if !begun {
		if err := g.Client().Leave(ctx); err != nil {
			return false, cli.NotAccepted(err)
		}
	}
	announce()
	last, done := g.FollowOperation(ctx, timeout, before, g.OperationProgress, say, func(s control.Status) bool {
		begun = begun || s.Board.State == output.StateLeave
		return output.HasLeft(s)
	})
	if done {
		return begun, nil
	}
	again := `run "agent leave" again to wait for the removal and stop the service`
	if ctx.Err() != nil {
		return begun, exit.Fail("interrupted", "the request to leave is still active, so "+again)
	}
	f := exit.New(exit.Timeout, fmt.Errorf(
		"timed out after %v, but this board is still in the process of leaving: %s", timeout, output.WaitText(last)),
		again)
	if !begun {
		f.Err = fmt.Errorf("timed out after %v before this board started to leave: %s", timeout, output.WaitText(last))
		f.Hint = problem.Hint("the agent drops a request that it cannot start within 30s, and the board then stays " +
			"in the fleet. Run the command again later")
	}
	f.Hint = last.Board.Remedy().Then(f.Hint)
	return begun, f
}

// stayOut makes sure that a board that has left stays out.
func (g *Group) stayOut(ctx context.Context, service bool, say func(string)) error {
	if !service {
		say("The agent is not running as a service, so it stays idle until you stop it. To rejoin the fleet, run " +
			`"agent join --profile FILE"`)
		return nil
	}
	_, err := g.Service.Disable(ctx)
	if err == nil {
		awaitDatabase(ctx, say)
		err = g.Service.Stop(ctx)
	}
	if err != nil {
		return exit.New(exit.Failed, fmt.Errorf("cannot stop the service: %w", err),
			`this board has left the fleet. To keep it out, run "systemctl disable --now muster" as root`)
	}
	say(`Stopped and disabled the service. To rejoin the fleet, run "agent join --profile FILE"`)
	return nil
}

// enableLimit bounds putting the service back as it was, also after a signal.
const enableLimit = 10 * time.Second

// enableAgain undoes the disabling of a board that goes on: after the next power
// cut its seat must not stay empty.
func (g *Group) enableAgain(ctx context.Context, disabled bool, f *exit.Failure) error {
	if !disabled {
		return f
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), enableLimit)
	defer cancel()
	if err := g.Service.Enable(ctx); err != nil {
		f.Err = fmt.Errorf("%w. The service also could not be enabled again: %w", f.Err, err)
		f.Hint = problem.Hint("this board is still in the fleet, but its agent will not start after a reboot. Run " +
			`"systemctl enable muster" as root`)
	}
	return f
}
