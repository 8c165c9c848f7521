package backup

import (
	"context"
	"fmt"

	"muster/agent/control"
	"muster/cmd/agent/internal/estimate"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// resumeRestore finishes a restore that has stopped halfway.
func (g *Group) resumeRestore(ctx context.Context, how control.Restoring, yes bool) error {
	ignore := func(control.Difference) {}
	would, err := g.Client().Restore(ctx, control.Restoring{Resume: how.Resume, Check: true}, ignore)
	if err != nil {
		return err
	}
	const since = "have written since the restore began"
	first, rest := control.Restoring{Prefix: would.Prefix}, plannedText(would)
	if how.Check {
		fmt.Fprintf(g.Stdout, "At most, resuming the restore would %s.\n", rest)
		g.sayUndo(first, would, since)
		return nil
	}
	if would.OtherFleet && !how.OtherFleet {
		return exit.Refuse("operation "+how.Resume+" restores a snapshot from another fleet",
			problem.RestoreOtherFleet.Remedy())
	}
	if err := g.Confirm(ctx, yes, "Resuming the restore will "+rest+" in the running cluster. Keys that clients "+
		since+" are skipped."+estimate.Keys(int64(would.Returned+would.Changed+would.Removed),
		estimate.RestoredPerMinute)); err != nil {
		return err
	}
	operation := g.restoreOperation("")
	if _, err := operation.Begin(ctx, how.Resume, control.Deleted{}); err != nil {
		return err
	}
	done, err := g.Client().Restore(g.showWaits(ctx), how, ignore)
	if over, err := g.endRestore(ctx, operation, how, done, err); over {
		return err
	}
	g.sayExpired(done)
	g.sayRestored(done)
	g.sayUndo(first, done, since)
	return nil
}
