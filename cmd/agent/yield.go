package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"muster/agent/control"
)

func (a *app) yieldVerb() *cobra.Command {
	return a.orderVerb(a.yield, &cobra.Command{
		Use:   "yield",
		Short: "Archive this board's data so that a blocked board can continue",
		Long: `A board is on hold when the agent cannot tell whether its data is still needed:
the agent neither starts etcd nor discards the data until a quorum or the owner
decides. This command declares that you do not need this board's data. The data
moves to the archive and is not deleted. The board stays in the fleet, with no
data. If the data is damaged but its database is sound, the database is also
saved as a snapshot, for "agent recover --from".

The command describes the data and the reason for the hold before it asks for
confirmation. Refused (exit code 5) if there is no data to archive, or if the
board works in a cluster that has a quorum: use "agent leave" there. The
exception is a fleet with two clusters: run the command on every board of the
cluster that you give up.`,
		Example: `  agent explain               why the board is on hold, and other fixes
  agent yield                 asks first
  agent yield --yes           from a script`,
		GroupID: groupMembers,
	})
}

func (a *app) yield(ctx context.Context, o orderOptions) error {
	client := a.client()
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s is in the state %q: %s\nIts data is archived, never deleted, and it goes on as an empty "+
		"board of its fleet.",
		thisBoard(before), before.Board.StateWords(), sentence(before.Board.Why))
	return a.confirmAndOrder(ctx, o, before, text, ordered{give: client.Yield,
		done: func(s control.Status) bool { return gaveUp(before, s) },
		did:  "the data is archived; this board goes on as an empty one", not: "the data has not been archived"})
}

// gaveUp tells whether the board has begun a new life since. The state alone
// does not tell: a board may stop holding because its etcd works again.
func gaveUp(before, s control.Status) bool { return s.Board.Life != before.Board.Life }
