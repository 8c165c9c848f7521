package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/dumps"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/linux"
	"muster/internal/plain"
	"muster/internal/quote"
	"muster/internal/regular"
)

// setupTime is how long a load waits for a primary by default. New boards have to install PostgreSQL first.
const setupTime = 30 * time.Minute

func (g *Group) loadCommand() *cobra.Command {
	o := cli.OperationOptions{Timeout: setupTime}
	var check bool
	cmd := &cobra.Command{
		Use:   "load FILE|-",
		Short: "Load a dump into a PostgreSQL that has no tables",
		Long: `Checks the whole dump, sends it to a board, and loads it into the primary. If no
board has a database, the boards create one first. To rebuild etcd and
PostgreSQL together, use "agent recover --from FOLDER" instead.

The command is refused (exit code 5) if PostgreSQL has tables, or if a board
that is offline may still have the rows.

Until the load has finished, PostgreSQL is read-only and admits only the role
postgres. The board continues if the command is interrupted. If the load itself
stops halfway, run the command again, which discards what it has left.`,
		Example: `  agent postgresql load shop.sql.gz --check
  agent postgresql load shop.sql.gz`,
		Args: cli.WithUsage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Yes = o.Yes || check
			if err := g.CheckOperation(o); err != nil {
				return err
			}
			if check && !cmd.Flags().Changed("timeout") {
				o.Timeout = 2 * time.Minute
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			return g.loadFile(ctx, args[0], o, check)
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&o.Yes, "yes", "y", false, "do not ask for confirmation")
	f.BoolVar(&check, "check", false, "only check the file, and whether it can be loaded")
	f.DurationVar(&o.Timeout, "timeout", o.Timeout, "how long to wait for PostgreSQL to be ready")
	return cmd
}

func (g *Group) loadFile(ctx context.Context, path string, o cli.OperationOptions, check bool) error {
	dump, err := g.openDump(ctx, path)
	if err != nil {
		return err
	}
	defer dump.file.Close()
	if _, err := g.askDatabaseBoard(ctx); err != nil {
		return err
	}
	l := g.newLoad(dump, o.Timeout, nil)
	state, err := l.prepare(ctx)
	switch {
	case err != nil:
		return err
	case state.Started && check:
		return g.Println("The dump is intact, and an earlier run of this command has already begun to load it.")
	case check:
		return g.Println("The dump is intact, and can be loaded. To start, run the same command without --check.\n" +
			g.loadPlanText(dump, state))
	case !state.Started:
		if err := g.Confirm(ctx, o.Yes, g.loadPlanText(dump, state)); err != nil {
			return err
		}
	}
	return l.run(ctx, state)
}

// soundDump is a dump that has been verified. It stays open, so that the same file is loaded.
type soundDump struct {
	dumps.File
	file     *os.File
	checksum string
}

// openDump takes a file, standard input, or a pipe that a shell has made.
func (g *Group) openDump(ctx context.Context, path string) (soundDump, error) {
	file, err := g.seekable(ctx, path)
	if err != nil {
		return soundDump{}, err
	}
	dump, err := verifyDump(ctx, file, path)
	switch {
	case errors.Is(err, dumps.ErrNoDump):
		return dump, exit.New(exit.Failed, fmt.Errorf("%s is %w", quote.Text(cli.FileName(path)), err),
			"name an unchanged dump from Muster or pg_dumpall. Load any other SQL with psql")
	case errors.Is(err, dumps.ErrDamaged):
		return dump, exit.New(exit.Failed, fmt.Errorf("%s: %w", quote.Text(cli.FileName(path)), err),
			"nothing was changed. Use another copy, or an older dump")
	}
	return dump, err
}

func (g *Group) seekable(ctx context.Context, path string) (*os.File, error) {
	if path != cli.StandardStream && !linux.IsPipe(path) {
		file, err := regular.Open(path)
		if errors.Is(err, regular.ErrOtherKind) {
			return nil, exit.New(exit.Failed, err, "specify a dump file, or - for standard input")
		}
		return file, err
	}
	input, err := g.openSnapshot(ctx, path)
	if err != nil {
		return nil, err
	}
	defer input.Close()
	file, err := os.CreateTemp(g.ScratchDir(), "muster-dump-")
	if err == nil {
		if err = os.Remove(file.Name()); err == nil {
			_, err = io.Copy(io.NewOffsetWriter(file, 0), input) // reads still begin at 0
		}
	}
	if err != nil {
		file.Close()
		return nil, exit.New(exit.Failed, fmt.Errorf("cannot copy the dump to a temporary file: %w", err),
			"set TMPDIR to a directory with enough free space")
	}
	return file, nil
}

// verifyDump closes the file if it fails.
func verifyDump(ctx context.Context, file *os.File, path string) (dump soundDump, err error) {
	info, err := file.Stat()
	if err == nil {
		dump = soundDump{Path: path, Size: info.Size(), file: file}
		dump.Header, dump.checksum, err = dumps.Verify(cli.ContextReader(ctx, file))
	}
	if err != nil {
		file.Close()
		return soundDump{}, err
	}
	return dump, nil
}

func (g *Group) loadPlanText(dump soundDump, state control.LoadState) string {
	lines := []string{"This will load " + quote.Text(cli.FileName(dump.Path)) + " into PostgreSQL."}
	if !dump.Taken.IsZero() && dump.Origin != nil {
		lines = append(lines, fmt.Sprintf("The dump was taken %s, in the fleet %q.", g.ageText(dump.Taken), dump.Origin.Fleet))
	}
	if dump.Database != "" && state.Database != "" && dump.Database != state.Database {
		lines = append(lines, "Warning: it is not a dump of the database that this fleet had last.")
	}
	switch {
	case state.Creates:
		lines = append(lines, "No board has a database, so the boards create a new one first.")
	case state.Unfinished:
		lines = append(lines, "An earlier load has stopped halfway. All databases are discarded first, including anything "+
			"that was written to them since.")
	case len(state.Databases) > 0:
		lines = append(lines, "These databases have no tables, and are replaced: "+
			quote.Text(plain.List(state.Databases, len(state.Databases)))+".")
	}
	return strings.Join(append(lines, "All sessions are ended, and clients cannot use PostgreSQL until the load has finished."), "\n")
}

// ageText gives both the age and the time, because the board's clock may have been wrong.
func (g *Group) ageText(taken time.Time) string {
	at := "on " + taken.In(g.Now().Location()).Format("2006-01-02 at 15:04")
	switch age := g.Now().Sub(taken); {
	case age < -time.Minute:
		return at + ", which is in the future by this computer's clock"
	case age < time.Minute:
		return "less than a minute ago, " + at
	default:
		return control.Span(age.Truncate(time.Minute)) + " ago, " + at
	}
}

// percentText moves in steps, so that a load prints few lines.
func percentText(percent int, size int64) string {
	return fmt.Sprintf("Loading the dump (%d%% of %s)", min(percent, 99)/10*10, output.Size(&size))
}
