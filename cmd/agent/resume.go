package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

func addResumeFlag(cmd *cobra.Command, order *string) {
	cmd.Flags().StringVar(order, "resume", "", "finish the interrupted operation with this `ID`, which \"agent "+
		`status" shows`)
}

// checkResume refuses arguments and flags that choose keys: the first order has chosen them.
func checkResume(cmd *cobra.Command, args []string, order string, choosing ...string) error {
	switch {
	case order == "":
		return exit.Usage(problem.Hint(`run "agent status" to see the ID of the interrupted operation`), "--resume is empty")
	case len(args) > 0 || slices.ContainsFunc(choosing, cmd.Flags().Changed):
		return exit.Usage("remove the arguments and flags that select keys",
			"--resume cannot change which keys the interrupted operation applies to")
	}
	return nil
}

// resumeRestore finishes a restore that has stopped halfway.
func (a *app) resumeRestore(ctx context.Context, how control.Restoring, yes bool) error {
	ignore := func(control.Difference) {}
	would, err := a.client().Restore(ctx, control.Restoring{Resume: how.Resume, Check: true}, ignore)
	if err != nil {
		return err
	}
	const since = "have written since the restore began"
	first, rest := control.Restoring{Prefix: would.Prefix}, plannedText(would)
	if how.Check {
		fmt.Fprintf(a.stdout, "At most, resuming the restore would %s.\n", rest)
		a.sayUndo(first, would, since)
		return nil
	}
	if err := a.confirm(ctx, yes, "Resuming the restore will "+rest+" in the running cluster. Keys that clients "+
		since+" are skipped."+keysEstimate(int64(would.Returned+would.Changed+would.Removed), restoredPerMinute)); err != nil {
		return err
	}
	order := a.restoreOrder("")
	if _, err := order.begin(ctx, how.Resume, control.Deleted{}); err != nil {
		return err
	}
	done, err := a.client().Restore(control.OnWait(ctx, a.progressLines()), how, ignore)
	if over, err := a.endRestore(ctx, order, how, done, err); over {
		return err
	}
	a.sayExpired(done)
	a.sayRestored(done)
	a.sayUndo(first, done, since)
	return nil
}
