package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/postgresql"
	"muster/agent/snapshots"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/sudo"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
)

func (g *Group) snapshotCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:        "snapshot",
		SuggestFor: []string{"backup"},
		Short:      "Manage snapshots of the cluster's data",
		Long: `Some boards, preferably standbys, store snapshots of the cluster's data. They
take a new one every six hours if anything was written (see "backup" in the
profile). A snapshot counts as verified if it matches the data on a majority of
the voters, and no voter has different data.

If all SD cards are lost, "agent recover --from FILE" rebuilds the whole cluster
from a snapshot file and the profile. The snapshot includes the list of revoked
certificates.

Snapshots are stored in /var/lib/muster/snapshots. They are standard etcd
snapshots, compressed with gzip. To restore one without the agent, run "gunzip"
and then "etcdutl snapshot restore".`,
		Example: `  agent snapshot list                     list the stored snapshots
  agent snapshot save                     take one now, and store it on a board
  agent snapshot save /mnt/usb/lab.db     write one to a file
  (umask 077; agent snapshot save - | gzip > lab-$(date +%FT%T).gz)`,
	}, g.snapshotListCommand(), g.snapshotSaveCommand(), g.snapshotVerifyCommand(), g.snapshotRehearseCommand(),
		g.snapshotRemoveCommand(), g.snapshotExportCommand(), g.snapshotCourierCommand())
}

func (g *Group) snapshotListCommand() *cobra.Command {
	return cli.ListCommand(g.App, &cobra.Command{
		Use:   "list",
		Short: "List a board's snapshots, and the newest one on each other board",
	}, control.GetSnapshots, func(list control.Snapshots) error {
		_, err := io.WriteString(g.Stdout, snapshotsText(list, g.Reader(), g.Now()))
		return err
	})
}

// snapshotsText is the list for people.
func snapshotsText(list control.Snapshots, r wording.Reader, now time.Time) string {
	list = output.Escaped(list)
	var b strings.Builder
	if len(list.Here) == 0 {
		fmt.Fprintln(&b, "There are no snapshots on "+r.Board()+". To take one now, "+
			r.Remedy(problem.Hint("run `agent snapshot save`")))
	} else {
		t := output.NewTable(&b)
		fmt.Fprintln(t, "SNAPSHOT\tTAKEN\tREVISION\tSIZE\tCLUSTER\tSTATE")
		for _, s := range list.Here {
			taken, revision := "?", "?"
			if !s.Taken.IsZero() {
				taken, revision = s.Taken.In(now.Location()).Format(time.DateTime), fmt.Sprint(s.Revision)
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\n", s.Name, taken, revision, output.Size(&s.Packed),
				output.OrDash(s.Cluster), verificationText(s))
		}
		t.Flush()
	}
	for _, k := range list.Elsewhere {
		fmt.Fprintf(&b, "%s has a snapshot at revision %d\n", k.Board, k.Revision)
	}
	for _, k := range list.Rescued {
		fmt.Fprintf(&b, "%s saved its database as snapshot %s, at revision %d\n", k.Board, k.Snapshot, k.Revision)
	}
	return b.String()
}

// verificationText says how far the members vouch for a snapshot.
func verificationText(s control.Snapshot) string {
	switch {
	case s.SHA256 == "":
		return "not verified, because its metadata cannot be read"
	case s.Damaged:
		return "damaged since it was taken"
	case s.Voters == 0 && s.Cluster != "":
		return "copied from the board's database while etcd was stopped, not compared with any voter"
	case s.Voters == 0:
		return "imported from a file, not compared with any voter"
	case len(s.Differ) > 0:
		return "differs from the data on " + strings.Join(s.Differ, ", ")
	case s.Verified():
		text := fmt.Sprintf("verified against a majority (%d of %s were "+
			"compared)", len(s.Same), output.Count(s.Voters, "voter"))
		if s.Voters == 1 {
			text = "verified against the only voter"
		}
		if s.Rehearsed != nil {
			text += fmt.Sprintf(", test restore took %.1f s", *s.Rehearsed)
		}
		if s.Copied != "" {
			text += ", copied to " + s.Copied
		}
		return text
	default:
		return fmt.Sprintf("not verified, compared with %d of %s", len(s.Same), output.Count(s.Voters, "voter"))
	}
}

func (g *Group) snapshotSaveCommand() *cobra.Command {
	timeout := time.Hour
	cmd := &cobra.Command{
		Use:   "save [FILE|-]",
		Short: "Take a snapshot now, and store it on a board or in FILE",
		Long: `Takes a snapshot now, and stores it on the board or writes it to a new FILE.

If FILE is -, the snapshot goes to standard output, which must not be a
terminal, and the summary goes to standard error. The snapshot is first checked
in $TMPDIR or /var/tmp, which needs free space for twice the database.

On another computer, the snapshot is downloaded in compressed form, and the
download resumes if the connection is lost. FILE is not compressed.`,
		Args: cli.WithUsage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			var s control.Snapshot
			var err error
			summary := g.Stdout
			switch {
			case len(args) == 0:
				s, err = g.Client().Ask(ctx, control.TakeSnapshot)
			case args[0] == cli.StandardStream:
				s, err = g.saveToStdout(ctx)
				s.Name, summary = "standard output", g.Stderr
			default:
				s, err = g.saveTo(ctx, args[0])
				s.Name = args[0]
			}
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return exit.New(exit.Timeout, fmt.Errorf("the snapshot timed out after %v", timeout),
					"if the database is large, try a longer --timeout")
			}
			if err != nil {
				return err
			}
			s = output.Escaped(s)
			_, err = fmt.Fprintf(summary, "%s: revision %d of cluster %s, %s\n", s.Name, s.Revision, s.Cluster,
				verificationText(s))
			return err
		},
	}
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "time limit for the command")
	return cmd
}

// saveTo writes a snapshot to a new file, which gets its name when it is whole.
func (g *Group) saveTo(ctx context.Context, path string) (control.Snapshot, error) {
	if err := checkUnused(path); err != nil {
		return control.Snapshot{}, err
	}
	part := path + ".part"
	release, err := claimPart(part)
	if err != nil {
		return control.Snapshot{}, err
	}
	defer release()
	// Again under the lock, because another save may have finished meanwhile.
	if err := checkUnused(path); err != nil {
		return control.Snapshot{}, err
	}
	give := sudo.ForCaller(g.App, path)
	s, err := g.takeFile(ctx, part)
	if err != nil {
		return control.Snapshot{}, err
	}
	if err = snapshots.Place(part, path); err == nil {
		give()
	}
	return s, err
}

func checkUnused(path string) error {
	_, err := os.Lstat(path)
	switch {
	case err == nil:
		return exit.Usage("choose another name, remove that file, or use - for standard output", "%s already exists", path)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	}
	return exit.New(exit.Failed, fmt.Errorf("cannot save the file there: %w", err),
		"choose a directory that you can write to, or use - for standard output")
}

// copyFromEtcd copies the cluster's data to a new file and checks it.
func (g *Group) copyFromEtcd(ctx context.Context, path string) (control.Snapshot, error) {
	access, err := g.EtcdAccess(ctx)
	if err == nil {
		err = cli.CheckEtcdAccess(access)
	}
	if err != nil {
		return control.Snapshot{}, err
	}
	reader, err := host.DatabaseReader(g.App)
	if err != nil {
		return control.Snapshot{}, err
	}
	s, err := snapshots.Take(ctx, snapshots.Source{Endpoints: access.Endpoints, Route: g.EtcdRoute(), Reader: reader,
		Files: etcd.TLSFiles{CA: access.CA, Cert: access.Cert, Key: access.Key}, Manifest: access.Manifest}, path)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = g.whyNoSnapshot(ctx, err)
	}
	return s, err
}

// whyNoSnapshot explains members that did not answer in time.
func (g *Group) whyNoSnapshot(ctx context.Context, err error) error {
	s, unknown := g.Client().Status(ctx)
	switch {
	case unknown != nil || s.Cluster.Quorum == nil:
		return err
	case !*s.Cluster.Quorum:
		return errNoQuorum()
	case g.Laptop.Fleet != nil:
		return exit.New(exit.Failed, err, "check that firewalls allow "+cmp.Or(g.Laptop.Fleet.Via(), "this computer")+
			" to reach etcd's client port on the boards")
	}
	return err
}

func errNoQuorum() error {
	hint := problem.Hint(`run "agent status" to see why there is no quorum` + "\n" +
		`run "agent snapshot list" to see the existing snapshots` + "\n" +
		`if a voter still runs, save an unverified copy of its data with "agent etcdctl snapshot save FILE"`)
	return exit.Fail("cannot take an up-to-date snapshot, because no quorum is responding", hint)
}

func (g *Group) snapshotVerifyCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "verify [SNAPSHOT|FILE]...",
		Short: "Verify the named snapshots, or all snapshots on a board",
		Long: `Checks a snapshot's checksum, and reads every page and every key. A snapshot
that is stored on a board is also compared with the metadata that was recorded
when it was taken. If it is damaged, it no longer counts as verified.

A FILE may be compressed with gzip. Standard input (-) is first copied to
$TMPDIR or /var/tmp.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			if len(args) == 0 {
				list, err := g.Client().Ask(ctx, control.GetSnapshots)
				if err != nil {
					return err
				}
				for _, s := range list.Here {
					args = append(args, s.Name)
				}
			}
			var all error
			for _, name := range args {
				err := g.verify(ctx, name)
				all = errors.Join(all, err)
			}
			return all
		},
	}
}

func (g *Group) verify(ctx context.Context, name string) error {
	shown := cli.FileName(name)
	if name == cli.StandardStream {
		f, err := g.CopyInput(ctx, exit.Failed)
		if err != nil {
			return err
		}
		name = f.Name()
		defer os.Remove(name)
		defer f.Close()
	}
	var revision int64
	if !cli.IsFile(name) {
		s, err := g.Client().Call(ctx, control.VerifySnapshot, name)
		if err != nil {
			return err
		}
		revision = s.Revision
	} else {
		reader, err := host.DatabaseReader(g.App)
		if err != nil {
			return err
		}
		s, err := snapshots.ReadFile(ctx, name, filepath.Dir(name), reader)
		if err != nil && shown != name { // the copy's name means nothing to the user
			return errors.New(strings.ReplaceAll(err.Error(), name, shown))
		} else if err != nil {
			return err
		}
		revision = s.Revision
	}
	_, err := fmt.Fprintf(g.Stdout, "%s: intact, revision %d\n", quote.Text(shown), revision)
	return err
}

func (g *Group) snapshotRehearseCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "rehearse [SNAPSHOT|FILE]",
		Short: "Test a snapshot by starting a temporary etcd from it",
		Long: `Restores one of the board's snapshots (by default the newest) to a temporary
directory, and starts etcd from it on a loopback address. It then checks that
this etcd has the same keys as the snapshot, and deletes the directory. The
cluster's data is not changed. If you name a FILE, the board keeps a copy of it
until the test ends.

The test needs free disk space for twice the database plus 340 MB, and memory
for a second etcd. Run it on a standby if you can. On a voter, writing the copy
to the SD card delays etcd's writes.`,
		Args: cli.WithUsage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			if len(args) == 0 {
				list, err := g.Client().Ask(ctx, control.GetSnapshots)
				if err != nil {
					return err
				}
				if len(list.Here) == 0 {
					return exit.Fail(g.Reader().Board()+" has no snapshots to test",
						problem.Hint(`take one with "agent snapshot save", and run the test again. `+
							`Other boards may already have one: see "agent snapshot list"`))
				}
				args = []string{list.Here[0].Name}
			}
			return g.withSnapshot(ctx, args[0], func(name string) error {
				s, err := g.Client().Call(ctx, control.RehearseSnapshot, name)
				if err != nil {
					return err
				}
				_, err = fmt.Fprintf(g.Stdout, "%s: test restore succeeded. A temporary etcd was ready after %.1f s, "+
					"and had the same keys as the snapshot.\n", quote.Text(cli.FileName(args[0])), *s.Rehearsed)
				return err
			})
		},
	}
}

func (g *Group) snapshotRemoveCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "rm SNAPSHOT...",
		Short: "Delete snapshots from a board, except its last verified one",
		Args:  cli.WithUsage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range args {
				if err := g.Client().Send(cmd.Context(), control.RemoveSnapshot, name); err != nil {
					return err
				}
				fmt.Fprintf(g.Stdout, "Deleted snapshot %s\n", quote.Text(name))
			}
			return nil
		},
	}
}

func (g *Group) snapshotCourierCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "courier",
		Short:  "Copy a snapshot or a dump to backup.to (internal)",
		Hidden: true,
		Args:   cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return snapshots.ServeCourier(cmd.Context(), g.Stdin, g.Stdout, postgresql.NewClient().DailyDump)
		},
	}
}
