package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/dumps"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
)

// DumpCommands are the commands of "agent postgresql" that make and load backups.
func (g *Group) DumpCommands() []*cobra.Command {
	return []*cobra.Command{g.dumpCommand(), g.loadCommand()}
}

func (g *Group) dumpCommand() *cobra.Command {
	o := exportOptions{timeout: 12 * time.Hour}
	cmd := &cobra.Command{
		Use:   "dump FILE|-|-- COMMAND [ARGUMENT]...",
		Short: "Save a fresh dump of all databases and roles",
		Long: `Dumps all databases and roles from the primary, and writes them to a new FILE as
SQL that is compressed with gzip. "agent postgresql load" loads that file, and so
does psql. It leaves out the roles postgres and replicator, whose passwords each
fleet generates itself. If there is no primary, the dump comes from the replica
on the board that answers.

If FILE is -, the dump goes to standard output. With -- COMMAND, it is piped
into that command, and counts as an external copy. That works like
"agent snapshot export", and has a deadline of its own. In both cases, the dump
is first stored and checked in $TMPDIR or /var/tmp.`,
		Example: `  agent postgresql dump shop.sql.gz
  agent postgresql dump -- ssh nas 'umask 077; cat > shop-$(date +%F).sql.gz && sync'
  agent postgresql dump --stop      stop warning about overdue exports`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkDumpArguments(cmd, args, o); err != nil {
				return err
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			ctx, cancel := context.WithTimeout(ctx, o.timeout)
			defer cancel()
			var err error
			switch {
			case o.stop:
				err = g.Client().Send(ctx, control.NoteDumpExport, control.DumpExport{WarnAfter: control.NoMoreExports})
				if err == nil {
					err = g.Println("The fleet will no longer warn about overdue exports of PostgreSQL.")
				}
			case cmd.ArgsLenAtDash() == 0:
				err = g.exportDump(ctx, cmd, args, o)
			case args[0] == cli.StandardStream:
				err = g.dumpToStdout(ctx)
			default:
				err = g.dumpToFile(ctx, args[0])
			}
			switch {
			case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
				return exit.New(exit.Timeout, fmt.Errorf("the dump timed out after %v", o.timeout),
					"for a large database or a slow connection, try a longer --timeout. A dump also waits for a client that has locked a table")
			case err != nil && ctx.Err() != nil:
				return exit.Fail("interrupted", "no dump was saved")
			}
			return err
		},
	}
	o.add(cmd)
	return cmd
}

func checkDumpArguments(cmd *cobra.Command, args []string, o exportOptions) error {
	const form = `run "agent postgresql dump FILE", or "agent postgresql dump -- COMMAND [ARGUMENT]..."`
	switch {
	case o.timeout <= 0:
		return cli.BadTimeout(o.timeout)
	case o.stop && len(args) > 0:
		return exit.Usage("use --stop by itself", "--stop cannot be used together with a FILE or a COMMAND")
	case o.stop:
		return nil
	case cmd.ArgsLenAtDash() == 0 && len(args) > 0:
		return o.check(args)
	case len(args) != 1 || args[0] == "":
		return exit.Usage(form, "specify either one FILE or the COMMAND that receives the dump")
	case cmd.Flags().Changed("warn-after"):
		return exit.Usage(form, "--warn-after needs a COMMAND, because the fleet cannot tell whether a FILE is kept")
	}
	return nil
}

// dumpToFile gives the file its name once it is whole.
func (g *Group) dumpToFile(ctx context.Context, path string) error {
	if err := checkUnused(path); err != nil {
		return err
	}
	part := path + ".part"
	release, err := claimPart(part)
	if err != nil {
		return err
	}
	defer release()
	give := sudo.ForCaller(g.App, path)
	file, err := os.OpenFile(part, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return exit.New(exit.Failed, fmt.Errorf("cannot save the dump there: %w", err), "choose a directory that you can write to")
	}
	defer os.Remove(part)
	defer file.Close()
	if _, err := g.askDatabaseBoard(ctx); err != nil {
		return err
	}
	summary, err := g.fetchDump(ctx, file)
	if err != nil {
		return err
	}
	// A dump takes long, and something else may have created the file meanwhile.
	if err := checkUnused(path); err != nil {
		return err
	}
	if err := durable.Place(part, path); err != nil {
		return fmt.Errorf("cannot save the dump: %w", err)
	}
	give()
	_, err = fmt.Fprintf(g.Stdout, "%s: %s\n", quote.Text(path), summary)
	return err
}

func (g *Group) dumpToStdout(ctx context.Context) error {
	if _, err := g.askDatabaseBoard(ctx); err != nil {
		return err
	}
	file, summary, err := g.spoolDump(ctx)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := io.Copy(cli.ContextWriter(ctx, g.Stdout), file); err != nil {
		return fmt.Errorf("cannot write the dump to standard output: %w", err)
	}
	_, err = fmt.Fprintln(g.Stderr, "standard output: "+summary)
	return err
}

func (g *Group) exportDump(ctx context.Context, cmd *cobra.Command, argv []string, o exportOptions) error {
	status, err := g.askDatabaseBoard(ctx)
	if err != nil {
		return err
	}
	var earlier *control.BackupAge
	if age := status.BackupAge; age != nil && age.Dump != nil {
		earlier = &control.BackupAge{Export: &age.Dump.Export}
	}
	warnAfter := o.deadline(cmd, earlier)
	file, summary, err := g.spoolDump(ctx)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := g.pipeInto(ctx, argv, file); err != nil {
		return err
	}
	if err := g.Client().AcrossGaps(ctx, func(ctx context.Context) error {
		return g.Client().Send(ctx, control.NoteDumpExport, control.DumpExport{Made: true, WarnAfter: warnAfter})
	}); err != nil {
		return fmt.Errorf("the dump was exported, but the agent could not record the export. The copy is usable, "+
			"although the status may not show it: %w", err)
	}
	_, err = fmt.Fprintf(g.Stderr, "Exported a %s\n%s\n", summary,
		deadlineText(warnAfter, g.Reader().Quoted("agent postgresql dump --stop")))
	return err
}

// spoolDump returns a file without a name, so that nobody gets a byte of a dump that is cut off.
func (g *Group) spoolDump(ctx context.Context) (file *os.File, summary string, err error) {
	if file, err = os.CreateTemp(g.ScratchDir(), "muster-dump-"); err != nil {
		return nil, "", exit.New(exit.Failed, fmt.Errorf("cannot create a temporary copy of the dump: %w", err),
			"set TMPDIR to a writable directory with free space for the dump")
	}
	if err = os.Remove(file.Name()); err == nil {
		summary, err = g.fetchDump(ctx, file)
	}
	if err != nil {
		file.Close()
		return nil, "", err
	}
	return file, summary, nil
}

// askDatabaseBoard returns the status. On a laptop, the requests that follow go to the board that has answered, or to the
// primary if that board has no working PostgreSQL.
func (g *Group) askDatabaseBoard(ctx context.Context) (control.Status, error) {
	s, err := g.Client().StatusForChange(ctx)
	fleet := g.Laptop.Fleet
	if err != nil || fleet == nil {
		return s, err
	}
	name := s.Board.Name
	if d := s.PostgreSQL; d != nil && d.Primary != nil && !g.Laptop.BoardFlag.Given && !slices.Contains(d.Streaming, name) {
		name = *d.Primary
	}
	for _, b := range fleet.Boards() {
		if b.Alive && b.Name == name && b.ID != fleet.Target().ID {
			fleet.Prefer(b)
		}
	}
	return s, nil
}

// orTooOld rewords the refusal of a board that does not know a request.
func orTooOld(err error) error {
	if problem.Refused(err).Remedy.Cause != problem.RemoteNoChanges.Code {
		return err
	}
	return exit.Refuse("the board that answers runs a version of Muster that cannot dump or load PostgreSQL",
		problem.Note("upgrade the boards to this version, or use --board to choose one that has it"))
}

// fetchDump writes a fresh dump to an empty file, verifies it, and describes it. Reads of the file still begin at 0.
func (g *Group) fetchDump(ctx context.Context, file *os.File) (summary string, err error) {
	client, id := g.Client(), rand.Text()
	defer client.Send(ctx, control.EndDump, id)
	if err := client.AcrossGaps(ctx, func(ctx context.Context) error {
		return client.Send(ctx, control.StartDump, id)
	}); err != nil {
		return "", orTooOld(err)
	}
	var progress control.DumpProgress
	to, told := io.NewOffsetWriter(file, 0), time.Now()
	for part := 0; !progress.Last; {
		if err := client.AcrossGaps(ctx, func(ctx context.Context) (err error) {
			progress, err = client.Call(ctx, control.GetDumpProgress, control.DumpPart{ID: id, Number: part})
			return err
		}); err != nil {
			return "", err
		}
		if progress.Part != nil {
			if err := client.Fetch(ctx, *progress.Part, to); err != nil {
				return "", err
			}
			part++
		} else if time.Since(told) >= time.Minute && output.IsTerminal(g.Stderr) {
			told = time.Now()
			g.Note("dumped " + output.Size(&progress.Size) + " so far")
		}
	}
	if _, _, err := dumps.Verify(io.NewSectionReader(file, 0, progress.Size)); err != nil {
		return "", fmt.Errorf("the new dump has failed its check: %w", err)
	}
	if progress.Replica {
		g.Note("warning: the primary did not answer, so the dump comes from a replica, and may lack the last commits")
	}
	return "dump of all databases and roles, " + output.Size(&progress.Size), nil
}
