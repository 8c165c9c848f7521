package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// checkSource wants a restore to name exactly one source of old keys.
func checkSource(cmd *cobra.Command, args []string, revision int64, ago time.Duration) error {
	byRevision, byTime := cmd.Flags().Changed("revision"), cmd.Flags().Changed("ago")
	hint := problem.Hint(`give one of them; "agent snapshot list" shows the snapshots`)
	switch history := byRevision || byTime; {
	case !history && len(args) == 0:
		return exit.Usage(hint, "a restore needs a SNAPSHOT, a FILE, --revision or --ago")
	case byTime && (len(args) > 0 || byRevision):
		return exit.Usage(hint, "a restore takes only one of --ago and a SNAPSHOT, FILE or --revision")
	case history && cmd.Flags().Changed("after"):
		return exit.Usage("leave --after out", "--after is for snapshots and the archive, not for the cluster's history")
	case byRevision && revision < 1:
		return exit.Usage(problem.Hint(`"agent status" shows the present revision`), "--revision is %d, and revisions begin at 1",
			revision)
	case byTime && ago <= 0:
		return exit.Usage("give a time as in --ago 10m", "--ago is %v, and must be above zero", ago)
	}
	return nil
}

// restoreHistory restores from the cluster's own history. A time is turned into a revision once, so that the owner
// confirms and gets the same state.
func (a *app) restoreHistory(ctx context.Context, order *keysOrder, how control.Restoring, ago time.Duration,
	yes bool) error {
	m, err := a.client().Moment(ctx, how.Revision, ago)
	if err != nil {
		return err
	}
	when := ""
	if m.Ago != nil {
		when = fmt.Sprintf(", which the cluster had at %s (%s ago)", a.now().Add(-*m.Ago).Format(time.DateTime),
			control.Span(*m.Ago))
	}
	fmt.Fprintf(a.stdout, "comparing with revision %d%s\n", m.Revision, when)
	how.Revision = m.Revision
	return a.restore(ctx, order, how, yes, "")
}

// again says how to repeat a restore. The same --ago would mean a later state by then, and the cluster may have
// compacted the revision, which the undo snapshot still has.
func again(how control.Restoring, saved string) string {
	if how.FromHistory() {
		return fmt.Sprintf("run the command again, with `%s` as its source,",
			strings.TrimSpace(fmt.Sprintf("%s --revision %d", saved, how.Revision)))
	}
	return "run the same command again"
}
