package membership

import (
	"context"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/internal/problem"
	"muster/internal/signed"
)

func (g *Group) yieldCommand() *cobra.Command {
	return g.boardCommand(g.yield, &cobra.Command{
		Use:   "yield",
		Short: "Unblock this board by moving its data to the archive",
		Long: `Run this command when a board is blocked and you do not need its etcd data. The
data is moved to the archive, not deleted, and the board stays in the fleet
without data. The command describes the data and why the board is blocked before
it asks for confirmation.

A board is blocked when the agent cannot tell whether its data is still needed.
The agent keeps the data and leaves etcd stopped until a cluster with a quorum
shows whether the data is needed, or until you run this command. If the data is
damaged but its database is intact, this command also saves the database as a
snapshot, for "agent recover --from".

The command is refused (exit code 5) if there is no data to archive. It is also
refused on a working member of a cluster that has a quorum, so use "agent leave"
there.

If the fleet has two clusters, you can give up one of them even if it has a
quorum. Run "agent yield" on every board of that cluster.`,
		Example: `  agent explain               show why the board is blocked, and other fixes
  agent yield                 ask for confirmation first
  agent yield --yes           do not ask, for scripts
  agent yield --board lab-4   from a laptop`,
	})
}

func (g *Group) yield(ctx context.Context, o boardOptions) error {
	return g.decideAboutData(ctx, o, signed.Yield, func(before control.Status) (string, cli.Operation, error) {
		return g.planYield(before, o.Yes)
	})
}

func (g *Group) planYield(before control.Status, yes bool) (question string, what cli.Operation, err error) {
	if err := needless(before, "archive", problem.LeaveInstead.Remedy()); err != nil && !yes {
		return "", what, err
	}
	text := dataQuestion(before, g.Reader(), "If you continue, this command will move any etcd data that is still on "+
		g.Reader().Board()+" to its archive, without deleting it. The board then stays in the fleet as an empty board.")
	return text, cli.Operation{Send: g.Sender(control.Yield),
		Done:       func(s control.Status) bool { return gaveUp(before, s) },
		Success:    "Moved the data to the archive. The board stays in the fleet, without data",
		Incomplete: "the data has not been moved to the archive"}, nil
}

// gaveUp tells whether the board has begun a new life since. The state alone
// does not tell: a board may stop holding because its etcd works again.
func gaveUp(before, s control.Status) bool { return s.Board.Life != before.Board.Life }
