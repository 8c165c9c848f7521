package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
)

// checkSource wants a restore to name exactly one source of old keys.
func checkSource(cmd *cobra.Command, args []string, revision int64, ago time.Duration) error {
	byRevision, byTime := cmd.Flags().Changed("revision"), cmd.Flags().Changed("ago")
	const hint = `give one of them; "agent snapshot list" shows the snapshots`
	switch history := byRevision || byTime; {
	case !history && len(args) == 0:
		return usage(hint, "a restore needs a SNAPSHOT, a FILE, --revision or --ago")
	case history && len(args) > 0, byRevision && byTime:
		return usage(hint, "a restore takes only one of SNAPSHOT, FILE, --revision and --ago")
	case history && cmd.Flags().Changed("after"):
		return usage("leave --after out", "--after is for snapshots and the archive, not for the cluster's history")
	case byRevision && revision < 1:
		return usage(`"agent status" shows the present revision`, "--revision is %d, and revisions begin at 1",
			revision)
	case byTime && ago <= 0:
		return usage("give a time as in --ago 10m", "--ago is %v, and must be above zero", ago)
	}
	return nil
}

// restoreHistory restores from the cluster's own history. A time is turned into a revision once, so that the owner
// confirms and gets the same state.
func (a *app) restoreHistory(ctx context.Context, how control.Restoring, ago time.Duration, yes bool) error {
	m, err := a.client().Moment(ctx, how.Revision, ago)
	if errors.Is(err, control.ErrRefused) {
		return &failure{code: exitRefused, err: err,
			hint: `nothing was changed; older states are in the snapshots of "agent snapshot list"`}
	}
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
	return a.restore(ctx, how, yes, "")
}

// again says how to repeat a restore. The same --ago would mean a later state by then.
func again(how control.Restoring) string {
	if how.Revision > 0 {
		return fmt.Sprintf("run the command again, with --revision %d as its source,", how.Revision)
	}
	return "run the same command again"
}
