package database

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/plain"
	"muster/internal/problem"
)

// promotionTime covers a database that first has to start, and replay its WAL.
const promotionTime = 5 * time.Minute

func (g *Group) promoteCommand() *cobra.Command {
	var o cli.OperationOptions
	cmd := &cobra.Command{
		Use:   "promote BOARD",
		Short: "Make a board the primary when there is none",
		Long: `Patroni promotes a replica only if that is known to have every commit. If no such
replica is left, this command makes BOARD the primary anyway. It shows how far
behind that board is, asks for confirmation, and waits for the result. Commits
that BOARD lacks are lost, so first try to bring the lost boards back.

The command is refused (exit code 5) while PostgreSQL has a primary, and if
BOARD is offline or has no database.`,
		Example: "  agent postgresql promote pi-2",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 || args[0] == "" {
				return errors.New("specify one BOARD to promote, by name or ID")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error { return g.promote(cmd.Context(), o, args[0]) },
	}
	cmd.Flags().BoolVarP(&o.Yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().DurationVar(&o.Timeout, "timeout", promotionTime, "how long to wait for the new primary")
	return cmd
}

func (g *Group) promote(ctx context.Context, o cli.OperationOptions, board string) error {
	if err := g.CheckOperation(o); err != nil {
		return err
	}
	before, err := g.Client().Status(ctx)
	if err != nil {
		return err
	}
	if before.PostgreSQL == nil {
		return exit.Refuse("the status shows no PostgreSQL that Muster has set up", problem.NoSuchDatabase.Remedy())
	}
	choice, err := g.Client().Call(ctx, control.Promote, control.Promotion{Board: board, Check: true})
	if err != nil {
		return err
	}
	primary := ""
	return g.ConfirmAndPerform(ctx, o, before, describeChoice(choice), cli.Operation{
		Send: func(ctx context.Context) error {
			_, err := g.Client().Call(ctx, control.Promote, control.Promotion{Board: board})
			return err
		},
		Progress: func(control.Status) string { return "Promoting " + choice.Board },
		Done: func(s control.Status) bool {
			if s.PostgreSQL != nil && s.PostgreSQL.Primary != nil {
				primary = *s.PostgreSQL.Primary
			}
			return primary != ""
		},
		Verify: func() error {
			if primary == choice.Board {
				return nil
			}
			return exit.Fail(primary+" has become the primary first, so "+choice.Board+" was not promoted",
				problem.Hint(`run "agent status" to check the database`))
		},
		Success:     choice.Board + " is now the primary of PostgreSQL.",
		Incomplete:  choice.Board + " has not become the primary",
		TimeoutHint: problem.PromotionPending.Remedy(),
	})
}

// describeChoice says what the owner would give up.
func describeChoice(c decision.Choice) string {
	const named = 5
	lines := []string{"It is not known how far behind the last primary " + c.Board + " is."}
	switch {
	case c.Behind == nil:
	case *c.Behind == 0:
		lines[0] = c.Board + " has all the WAL that the last primary had recorded in etcd, but may lack its last seconds."
	default:
		lines[0] = fmt.Sprintf("%s is at least %s of WAL behind the last primary.", c.Board, walSize(*c.Behind))
	}
	if c.Time != "" {
		lines = append(lines, "Its data is from about "+c.Time+".")
	}
	if len(c.Newer) > 0 {
		lines = append(lines, "Warning: there is newer data on "+plain.List(c.Newer, named)+".")
	}
	if c.Checkpoint {
		lines = append(lines, "Its database is not running yet, so that goes by its last checkpoint, and it may have more.")
	}
	if len(c.Offline) > 0 {
		lines = append(lines, "Offline, and possibly with newer data: "+plain.List(c.Offline, named)+".")
	}
	return strings.Join(append(lines, "This will make "+c.Board+" the primary. All commits that it lacks are lost."), "\n")
}

func walSize(bytes uint64) string {
	switch {
	case bytes >= 1<<20:
		return fmt.Sprintf("%d MiB", bytes>>20)
	case bytes >= 1<<10:
		return fmt.Sprintf("%d KiB", bytes>>10)
	}
	return plain.Count(int(bytes), "byte")
}
