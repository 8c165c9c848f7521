package membership

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/signed"
)

func (g *Group) claimCommand() *cobra.Command {
	return g.boardCommand(g.claim, &cobra.Command{
		Use:   "claim",
		Short: "Use this board's data after moving its SD card to new hardware",
		Long: `Run this command after you move an SD card to another board, or change a board's
hardware. The board keeps its ID, its etcd member and its data, and starts etcd.

If the etcd data was created on other hardware, the agent does not start etcd
until you run "agent claim". The SD card could be a copy, and one member must
never run on two boards. To give up the data instead, run "agent yield".

The command is refused (exit code 5) if another online board has the same ID or
the same member, or if the data already belongs to this board. It cannot check
offline boards, so make sure that the board the SD card came from stays off or
gets a different card.

It is also refused for a data directory that "etcdutl snapshot restore" has
created. To restore a snapshot, use "agent recover --from FILE".`,
		Example: `  agent explain               show why the board is blocked
  agent claim                 ask for confirmation first
  agent claim --yes           do not ask, for scripts
  agent claim --board lab-4   from a laptop`,
	})
}

func (g *Group) claim(ctx context.Context, o boardOptions) error {
	return g.decideAboutData(ctx, o, signed.Claim, func(before control.Status) (string, cli.Operation, error) {
		return g.planClaim(before, o.Yes)
	})
}

func (g *Group) planClaim(before control.Status, yes bool) (question string, what cli.Operation, err error) {
	onlyIfMoved := problem.Hint("you need this command only after moving an SD card to another board")
	if err := needless(before, "claim", onlyIfMoved); err != nil && !yes {
		return "", what, err
	}
	switch before.Board.Cause {
	case problem.RestoredByHand.Code, problem.FleetsClusterSilent.Code: // the question would promise to start etcd
		return "", what, exit.Refuse(before.Board.Why+", so a claim would not start etcd", before.Board.Remedy())
	}
	board := g.Reader().Board()
	text := dataQuestion(before, g.Reader(), "If you continue, this command will mark the data on the disk as "+
		"belonging to "+board+", and start etcd from that data.")
	if !slices.ContainsFunc(before.Boards, func(b control.BoardSeen) bool {
		return b.Alive && b.ID != before.Board.ID
	}) {
		text += "\nNo other board is reachable, so Muster cannot check whether one of them uses a copy of this data. " +
			"Make sure that none does: if this SD card is a copy, the board with the original must stay off."
	}
	return text, cli.Operation{Send: g.Sender(control.Claim), Done: claimed,
		Success: "The data now belongs to " + board, Incomplete: board + " has not claimed the data on its disk"}, nil
}

// claimed tells whether the board takes the data on its disk for its own.
func claimed(s control.Status) bool { return s.Board.State != string(bootstrap.Clone) }
