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
	"muster/internal/wording"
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

The agent has 30 seconds to remove the member. If it cannot, or if it restarts
or loses power first, it withdraws the request and the board stays in the fleet
(exit code 5). That needs a quorum, which shows that the member is still there.
A board whose member has been removed or replaced by then stays out. The service
is disabled only after the board has left.

Interrupting the command does not stop the agent. If the board then leaves, run
the command again to stop and disable the service. Until then its agent stays
idle, even after a reboot. An agent that runs without the service
(join --foreground) stays idle until you stop it.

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
	if service && !g.Service.IsRoot() {
		return exit.Fail("only root can disable the service", "nothing was changed. Run the command as root")
	}
	if output.HasLeft(before) {
		say := g.ProgressLines()
		say("This board has already left the fleet")
		return g.stayOut(ctx, service, say)
	}
	if err := checkDatabaseMayLose(before); err != nil {
		return err
	}
	announce, err := g.ConfirmOperation(ctx, o.Yes, leaveText(before, g.Reader()))
	if err != nil {
		return err
	}
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	say := g.ProgressLines()
	if err := g.requestLeave(ctx, before, o.Timeout, announce, say); err != nil {
		return err
	}
	return g.stayOut(ctx, service, say)
}

// leaveText says what is about to happen to whom.
func leaveText(s control.Status, r wording.Reader) string {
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
	return output.ThisBoard(s, r) + " " + does + cluster + ". It will not rejoin automatically." +
		output.HandOverText(s)
}

// requestLeave asks the board to leave, unless it is already leaving, and follows it until it has left or has
// withdrawn the request.
func (g *Group) requestLeave(ctx context.Context, before control.Status, timeout time.Duration, announce func(),
	say func(string)) error {
	if before.Board.State != output.StateLeave {
		if err := g.Client().Command(ctx, control.Leave); err != nil {
			return cli.NotAccepted(err)
		}
	}
	announce()
	watch := leaveWatch{accepted: before.Board.State == output.StateLeave && before.Board.Leaving}
	last, ended := g.FollowOperation(ctx, timeout, before, g.OperationProgress, say, watch.ended)
	unknown := problem.Hint(`the agent does not begin to remove the member later than 30s after the request. Check with ` +
		`"agent status". If the board has left, run "agent leave" again to stop and disable the service`)
	switch {
	case ended:
		return watch.failure(last)
	case ctx.Err() != nil:
		return exit.Fail("interrupted", unknown)
	}
	return exit.New(exit.Timeout, fmt.Errorf("timed out after %v, and this board has not left: %s", timeout,
		output.WaitText(last)), last.Board.Remedy().Then(unknown))
}

// leaveWatch follows a request to leave through a board's statuses.
type leaveWatch struct {
	accepted bool          // the first statuses may be older than the request
	obstacle control.Board // the last report of what the board was waiting for
}

// ended reports whether the board has left, or has withdrawn the request.
func (w *leaveWatch) ended(s control.Status) bool {
	if w.accepted = w.accepted || s.Board.Leaving; s.Board.Leaving && len(s.Board.WaitsFor) > 0 {
		w.obstacle = s.Board
	}
	return output.HasLeft(s) || w.accepted && !s.Board.Leaving
}

// failure returns nil if the request has ended with the board's departure.
func (w *leaveWatch) failure(last control.Status) error {
	if output.HasLeft(last) {
		return nil
	}
	fault := "the request was withdrawn, and this board stays in the fleet"
	if w.obstacle.Why != "" {
		fault += ". Its last report was: " + w.obstacle.Why
	}
	return exit.Refuse(fault, w.obstacle.Remedy().Then(problem.Hint("run the command again once the cluster can do "+
		"without this board")))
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
