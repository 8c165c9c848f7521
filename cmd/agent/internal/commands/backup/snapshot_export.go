package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

func (g *Group) snapshotExportCommand() *cobra.Command {
	o := exportOptions{timeout: time.Hour}
	cmd := &cobra.Command{
		Use:   "export -- COMMAND [ARGUMENT]...",
		Short: "Pipe a verified snapshot into a command, to make an external copy",
		Long: `Takes a snapshot, verifies it, and pipes it into COMMAND. COMMAND runs as your
user, without a shell, and with umask 077, so that only you can read the files
that it creates on this computer. It gets the cluster ID in
$MUSTER_SNAPSHOT_CLUSTER and the revision in $MUSTER_SNAPSHOT_REVISION.

The export succeeds only if COMMAND reads the whole snapshot and exits with 0.
Every board then shows it as the fleet's newest external copy.

A single export starts no deadline, unless you give --warn-after. Once a second
one follows within 48 hours, the fleet expects an export every 48 hours, and
reports a missing one as broken. Without --warn-after, an export keeps the
deadline that the fleet already has. --stop or --warn-after 0 ends it, and the
next export then counts as a first one.

The snapshot is a standard etcd snapshot, and is not compressed or encrypted. It
is first checked in $TMPDIR or /var/tmp, which needs free space for twice the
database. If a verified snapshot cannot be taken now, the command exports the
newest verified one that is stored on the board.`,
		Example: `  agent snapshot export -- ssh nas 'umask 077; cat > lab-$(date +%FT%T).db && sync'
  agent snapshot export --warn-after 0 -- dd of=/mnt/usb/lab.db conv=excl,fsync
  agent snapshot export --stop      stop warning about overdue exports`,
		RunE: func(cmd *cobra.Command, args []string) error {
			const form = "usage: agent snapshot export -- COMMAND [ARGUMENT]..."
			switch {
			case o.stop && len(args) > 0:
				return exit.Usage("remove one of them", "--stop cannot be used together with a COMMAND")
			case o.stop:
				if err := g.Client().Send(cmd.Context(), control.NoteExport, control.Export{}); err != nil {
					return err
				}
				_, err := fmt.Fprintln(g.Stdout, "The fleet will no longer warn about overdue exports.")
				return err
			case len(args) == 0:
				return exit.Usage(form, "specify the COMMAND that receives the snapshot")
			case cmd.ArgsLenAtDash() != 0:
				return exit.Usage(problem.Note(form+"\nto write the snapshot to a file, run `agent snapshot "+
					"save FILE` instead"),
					"this command pipes a snapshot into a program, which you must name after --")
			}
			if err := o.check(args); err != nil {
				return err
			}
			ctx, end := cli.UntilSignal(cmd.Context())
			defer end()
			ctx, cancel := context.WithTimeout(ctx, o.timeout)
			defer cancel()
			status, _ := g.Client().Status(ctx) // the export reports an agent that does not respond
			err := g.export(ctx, args, o.deadline(cmd, status.BackupAge))
			if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return exit.New(exit.Timeout, fmt.Errorf("the export timed out after %v", o.timeout),
					"no external copy was recorded. For a large database or a slow connection, try a longer --timeout")
			}
			return err
		},
	}
	o.add(cmd)
	return cmd
}

func (g *Group) export(ctx context.Context, argv []string, warnAfter time.Duration) error {
	s, f, err := g.spool(ctx, g.newestVerified)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := g.pipeInto(ctx, argv, f, "MUSTER_SNAPSHOT_CLUSTER="+s.Cluster,
		fmt.Sprintf("MUSTER_SNAPSHOT_REVISION=%d", s.Revision)); err != nil {
		return err
	}
	done := control.Export{Cluster: s.Cluster, Revision: s.Revision, WarnAfter: warnAfter}
	client := g.Client()
	if err := client.AcrossGaps(ctx, func(ctx context.Context) error {
		return client.Send(ctx, control.NoteExport, done)
	}); err != nil {
		return fmt.Errorf("the snapshot was exported, but the agent could not record the export. The copy is usable, "+
			"although the status may not show it: %w", err)
	}
	s = output.Escaped(s)
	_, err = fmt.Fprintf(g.Stderr, "Exported revision %d of cluster %s, %s\n%s\n", s.Revision, s.Cluster,
		verificationText(s), deadlineText(warnAfter, g.Reader().Quoted("agent snapshot export --stop")))
	return err
}

// newestVerified writes a new verified snapshot to a file, or else the newest one that this board keeps: a cluster in
// trouble needs its backup most.
func (g *Group) newestVerified(ctx context.Context, path string) (control.Snapshot, error) {
	s, why := g.takeFile(ctx, path)
	if why == nil && s.Verified() {
		return s, nil
	}
	if why == nil {
		why = errors.Join(errors.New("cannot use the new snapshot: "+verificationText(output.Escaped(s))),
			os.Remove(path))
	}
	status, serr := g.Client().Status(ctx)
	list, lerr := g.Client().Ask(ctx, control.GetSnapshots)
	if serr != nil || lerr != nil {
		return s, why
	}
	// One of an earlier cluster would pass for the newest at the destination.
	i := slices.IndexFunc(list.Here, func(k control.Snapshot) bool {
		return k.Verified() && k.Cluster == control.Known(status.Cluster.ID)
	})
	if i < 0 {
		return s, exit.New(exit.Failed, fmt.Errorf("%v. There is no verified snapshot on %s to export instead, so "+
			"nothing was exported", why, g.Reader().Board()),
			problem.Hint(`find a board that has one with "agent snapshot list", and run the export on that board`))
	}
	if age := status.BackupAge; age != nil && age.Copy.Revision != nil && list.Here[i].Revision < *age.Copy.Revision {
		// It might replace that copy at the destination.
		return s, exit.New(exit.Failed, fmt.Errorf("%v. The newest verified snapshot on %s is older than the "+
			"existing external copy", why, g.Reader().Board()),
			problem.Hint(`nothing was exported. Run "agent doctor" to see what is wrong `+
				"with the cluster"))
	}
	s = list.Here[i]
	fmt.Fprintln(g.Stderr, quote.Text(g.Reader().Problem(problem.Of(why))+". Exporting "+g.Reader().Board()+
		"'s snapshot "+s.Name+" instead"))
	return s, g.fetchStored(ctx, s, path)
}
