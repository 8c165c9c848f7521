package membership

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
)

func (g *Group) yieldCommand() *cobra.Command {
	return g.OperationCommand(g.yield, &cobra.Command{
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
  agent yield --yes           do not ask, for scripts`,
	})
}

func (g *Group) yield(ctx context.Context, o cli.OperationOptions) error {
	client := g.Client()
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s is in the state %q: %s\nIts etcd data will be moved to the archive, not deleted. The "+
		"board will stay in the fleet, without data.",
		output.ThisBoard(before), before.Board.StateWords(), output.Sentence(before.Board.Why))
	if worksNormally(before) {
		text = output.ThisBoard(before) +
			` is not blocked. To remove a working board, answer no and run "agent leave".` +
			"\nThis will ask the agent to move the board's etcd data to the archive, which it refuses for a working member."
	}
	return g.ConfirmAndPerform(ctx, o, before, text, cli.Operation{Send: client.Yield,
		Done:       func(s control.Status) bool { return gaveUp(before, s) },
		Success:    "Moved the data to the archive. This board stays in the fleet, without data",
		Incomplete: "the data has not been moved to the archive"})
}

// worksNormally reports whether the agent will probably refuse yield and claim. Only the agent can decide that.
func worksNormally(s control.Status) bool {
	running := []bootstrap.Row{bootstrap.Restart, bootstrap.FoundAgreed}
	return output.Placed(s) && !s.Board.Holding && slices.Contains(running, bootstrap.Row(s.Board.State))
}

// gaveUp tells whether the board has begun a new life since. The state alone
// does not tell: a board may stop holding because its etcd works again.
func gaveUp(before, s control.Status) bool { return s.Board.Life != before.Board.Life }
