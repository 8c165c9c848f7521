package backup

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/retry"
	"muster/internal/problem"
)

// checkSource wants a restore to name exactly one source of old keys.
func checkSource(cmd *cobra.Command, args []string, revision int64, ago time.Duration) error {
	byRevision, byTime := cmd.Flags().Changed("revision"), cmd.Flags().Changed("ago")
	hint := problem.Hint(`specify one source. To see the snapshots, run "agent snapshot list"`)
	switch history := byRevision || byTime; {
	case !history && len(args) == 0:
		return exit.Usage(hint, "a restore needs a SNAPSHOT, a FILE, --revision or --ago")
	case byTime && (len(args) > 0 || byRevision):
		return exit.Usage(hint, "--ago cannot be used together with a SNAPSHOT, a FILE or --revision")
	case history && cmd.Flags().Changed("after"):
		return exit.Usage("remove --after", "--after works only with a snapshot or an archive entry, not with "+
			"--revision or --ago")
	case byRevision && revision < 1:
		return exit.Usage(problem.Hint(`run "agent status -v" to see the current revision`),
			"--revision %d: must be at least 1",
			revision)
	case byTime && ago <= 0:
		return exit.Usage("specify a duration, such as --ago 10m", "--ago %v: must be greater than 0", ago)
	}
	return nil
}

// restoreHistory restores from the cluster's own history. A time is turned into a revision once, so that the owner
// confirms and gets the same state.
func (g *Group) restoreHistory(ctx context.Context, operation *retry.KeyOperation, how control.Restoring, ago time.Duration,
	yes bool) error {
	m, err := g.Client().Call(ctx, control.GetMoment, control.MomentQuery{Revision: how.Revision, Ago: ago})
	if err != nil {
		return err
	}
	when := ""
	if m.Ago != nil {
		when = fmt.Sprintf(", which the cluster had at %s (%s ago)", g.Now().Add(-*m.Ago).Format(time.DateTime),
			control.Span(*m.Ago))
	}
	fmt.Fprintf(g.Stdout, "Comparing the current keys with revision %d%s\n", m.Revision, when)
	how.Revision = m.Revision
	return g.restore(ctx, operation, how, yes, "")
}

// repeatHint says how to repeat a restore. The same --ago would mean a later state by then, and the cluster may have
// compacted the revision, which the undo snapshot still has.
func repeatHint(how control.Restoring, saved string) string {
	if how.FromHistory() {
		return fmt.Sprintf("run the command again with `%s` as its source",
			strings.TrimSpace(fmt.Sprintf("%s --revision %d", saved, how.Revision)))
	}
	return "run the same command again"
}
