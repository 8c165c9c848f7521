package main

import (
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
	"muster/agent/snapshots"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
)

func (a *app) snapshotVerb() *cobra.Command {
	return parentVerb(&cobra.Command{
		Use:   "snapshot",
		Short: "Manage snapshots of the cluster's data",
		Long: `Some boards, standbys first, keep snapshots of the cluster's data. They take a
new one every six hours if anything was written ("backup" in the profile). A
snapshot is verified if a majority of the voters has the same data and no voter
has other data.

Snapshots are in /var/lib/muster/snapshots. They are etcd's own snapshot files,
compressed with gzip. To restore one without the agent, run "gunzip" and then
"etcdutl snapshot restore".

A snapshot also lists the revoked certificates. With a snapshot file and the
profile, "agent recover --from FILE" brings the whole cluster back after the
loss of all cards.`,
		Example: `  agent snapshot list                   snapshots on this board and on the others
  agent snapshot save                   take one now, on this board
  agent snapshot save /mnt/usb/lab.db   write one to a file
  agent snapshot save - | gzip > lab.gz write one to standard output`,
		GroupID: groupBackup,
	}, a.snapshotListVerb(), a.snapshotSaveVerb(), a.snapshotVerifyVerb(), a.snapshotRehearseVerb(),
		a.snapshotRemoveVerb(), a.snapshotExportVerb(), a.snapshotCourierVerb())
}

func (a *app) snapshotListVerb() *cobra.Command {
	return listVerb(a, &cobra.Command{
		Use:   "list",
		Short: "List this board's snapshots, and the newest of each other board",
	}, (*control.Client).Snapshots, func(list control.Snapshots) error {
		_, err := io.WriteString(a.stdout, snapshotsText(list, a.reader(), a.now()))
		return err
	})
}

// snapshotsText is the list for people.
func snapshotsText(list control.Snapshots, r wording.Reader, now time.Time) string {
	list = printable(list)
	var b strings.Builder
	if len(list.Here) == 0 {
		fmt.Fprintln(&b, r.Board()+" keeps no snapshot; "+r.Remedy(problem.Hint("`agent snapshot save` takes one now")))
	} else {
		t := output.NewTable(&b)
		fmt.Fprintln(t, "SNAPSHOT\tTAKEN\tREVISION\tSIZE\tCLUSTER\tSTATE")
		for _, s := range list.Here {
			taken, revision := "?", "?"
			if !s.Taken.IsZero() {
				taken, revision = s.Taken.In(now.Location()).Format(time.DateTime), fmt.Sprint(s.Revision)
			}
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\n", s.Name, taken, revision, size(&s.Packed),
				output.OrDash(s.Cluster), proofWords(s))
		}
		t.Flush()
	}
	for _, k := range list.Elsewhere {
		fmt.Fprintf(&b, "%s keeps one of revision %d\n", k.Board, k.Revision)
	}
	for _, board := range list.Older {
		fmt.Fprintf(&b, "%s runs an older version of Muster, which keeps no snapshots\n", board)
	}
	return b.String()
}

// proofWords says how far the members vouch for a snapshot.
func proofWords(s control.Snapshot) string {
	switch {
	case s.SHA256 == "":
		return "its record cannot be read"
	case s.Damaged:
		return "damaged since it was taken"
	case s.Voters == 0 && s.Cluster != "":
		return "from the board's stopped database, not compared with any voter"
	case s.Voters == 0:
		return "from a file, not compared with any voter"
	case len(s.Differ) > 0:
		return "differs from the data on " + strings.Join(s.Differ, ", ")
	case s.Verified():
		text := fmt.Sprintf("verified against %d of %s when taken", len(s.Same), output.Count(s.Voters, "voter"))
		if s.Rehearsed != nil {
			text += fmt.Sprintf("; restored in %.1f s", *s.Rehearsed)
		}
		if s.Copied != "" {
			text += "; copied to " + s.Copied
		}
		return text
	default:
		return fmt.Sprintf("not verified, compared with %d of %s", len(s.Same), output.Count(s.Voters, "voter"))
	}
}

func (a *app) snapshotSaveVerb() *cobra.Command {
	timeout := 10 * time.Minute
	cmd := &cobra.Command{
		Use:   "save [FILE|-]",
		Short: "Take a snapshot now, and keep it on this board or write it to FILE",
		Long: `Takes a snapshot now, and keeps it on this board or writes it to a new FILE.

With - the snapshot goes to standard output, which must not be a terminal, and
the summary goes to standard error. The snapshot is checked first, in $TMPDIR or
/var/tmp; that needs room for twice the database.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			var s control.Snapshot
			var err error
			summary := a.stdout
			switch {
			case len(args) == 0:
				s, err = a.client().TakeSnapshot(ctx)
			case args[0] == standardStream:
				s, err = a.saveToStdout(ctx)
				s.Name, summary = "standard output", a.stderr
			default:
				s, err = a.saveTo(ctx, args[0])
				s.Name = args[0]
			}
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return exit.New(exit.Timeout, fmt.Errorf("not done after %v", timeout),
					"a large database takes longer: give it more with --timeout")
			}
			if err != nil {
				return err
			}
			s = printable(s)
			_, err = fmt.Fprintf(summary, "%s: revision %d of cluster %s, %s\n", s.Name, s.Revision, s.Cluster,
				proofWords(s))
			return err
		},
	}
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "time limit for the command")
	return cmd
}

// saveTo writes a snapshot to a new file, which gets its name when it is whole.
func (a *app) saveTo(ctx context.Context, path string) (control.Snapshot, error) {
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return control.Snapshot{}, exit.Usage("choose another name, or remove that file; - is standard output",
			"%s is there already", path)
	}
	give := a.forCaller(path)
	s, err := a.takeFile(ctx, path+".part")
	if err != nil {
		return control.Snapshot{}, err
	}
	if err = snapshots.Place(path+".part", path); err == nil {
		give()
	}
	return s, err
}

// takeFile copies the cluster's data to a new file and checks it.
func (a *app) takeFile(ctx context.Context, path string) (control.Snapshot, error) {
	access, err := a.access(ctx)
	if err == nil {
		err = usable(access)
	}
	if err != nil {
		return control.Snapshot{}, err
	}
	reader, err := a.databaseReader()
	if err != nil {
		return control.Snapshot{}, err
	}
	s, err := snapshots.Take(ctx, snapshots.Source{Endpoints: access.Endpoints, Reader: reader,
		Files: etcd.TLSFiles{CA: access.CA, Cert: access.Cert, Key: access.Key}, Manifest: access.Manifest}, path)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		err = a.whyNoSnapshot(ctx, err)
	}
	return s, err
}

// whyNoSnapshot explains members that did not answer in time.
func (a *app) whyNoSnapshot(ctx context.Context, err error) error {
	s, unknown := a.client().Status(ctx)
	switch {
	case unknown != nil || s.Cluster.Quorum == nil:
		return err
	case !*s.Cluster.Quorum:
		// On a board etcdctl uses the local endpoint, which serves nothing without a leader.
		hint := problem.Hint("\"agent status\" tells what is missing\n\"agent snapshot list\" shows the snapshots that boards keep")
		if a.laptop.fleet != nil {
			hint = problem.Hint(`"agent etcdctl snapshot save FILE" copies what one member has, unverified`)
		}
		return exit.Fail("no quorum answers, so no snapshot is known to be current", hint)
	case a.laptop.fleet != nil:
		return exit.New(exit.Failed, err, "firewalls must let this machine reach the members' client port")
	}
	return err
}

// databaseReader reads databases in a process of its own.
func (a *app) databaseReader() (etcd.Apart, error) {
	program, err := a.executable()
	if err != nil {
		return etcd.Apart{}, fmt.Errorf("find this program: %w", err)
	}
	return etcd.Apart{Argv: []string{program, "etcd"}, Log: a.newLog()}, nil
}

func (a *app) snapshotVerifyVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "verify [SNAPSHOT|FILE]...",
		Short: "Verify the named snapshots, or all on this board",
		Long: `Checks a snapshot's checksum, and reads every page and every key. A snapshot
that this board keeps is also compared with the record made when it was taken. A
file may be compressed with gzip. Standard input (-) is copied to $TMPDIR or
/var/tmp first. A kept snapshot that is damaged no longer counts as verified.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			if len(args) == 0 {
				list, err := a.client().Snapshots(ctx)
				if err != nil {
					return err
				}
				for _, s := range list.Here {
					args = append(args, s.Name)
				}
			}
			var all error
			for _, name := range args {
				err := a.verify(ctx, name)
				all = errors.Join(all, err)
			}
			return all
		},
	}
}

func (a *app) verify(ctx context.Context, name string) error {
	shown := fileName(name)
	if name == standardStream {
		f, err := a.copyInput(ctx, exit.Failed)
		if err != nil {
			return err
		}
		name = f.Name()
		defer os.Remove(name)
		defer f.Close()
	}
	var revision int64
	if !isFile(name) {
		s, err := a.client().VerifySnapshot(ctx, name)
		if err != nil {
			return err
		}
		revision = s.Revision
	} else {
		reader, err := a.databaseReader()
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
	_, err := fmt.Fprintf(a.stdout, "%s: sound, revision %d\n", quote.Text(shown), revision)
	return err
}

func (a *app) snapshotRehearseVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "rehearse [SNAPSHOT|FILE]",
		Short: "Test a snapshot by starting a temporary etcd from it",
		Long: `Restores a snapshot of this board (the newest, if you name none) to a temporary
directory, starts etcd from it on a loopback address, compares all keys, and
deletes the copy. The cluster's data is not touched. The test needs free disk
space for twice the database plus 340 MB, and memory for a second etcd. A FILE
is copied to the board's snapshots for the time of the test.

Prefer a standby: a voter's writes wait while its card stores the copy.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			if len(args) == 0 {
				list, err := a.client().Snapshots(ctx)
				if err != nil {
					return err
				}
				if len(list.Here) == 0 {
					return exit.Fail("this board keeps no snapshot", problem.Hint(`"agent snapshot save" takes one now`))
				}
				args = []string{list.Here[0].Name}
			}
			return a.given(ctx, args[0], func(name string) error {
				s, err := a.client().RehearseSnapshot(ctx, name)
				if err != nil {
					return err
				}
				_, err = fmt.Fprintf(a.stdout, "%s: a server restored from it was ready after %.1f s, and has the "+
					"same keys\n", quote.Text(fileName(args[0])), *s.Rehearsed)
				return err
			})
		},
	}
}

func (a *app) snapshotRemoveVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "rm SNAPSHOT...",
		Short: "Delete snapshots from this board, except the last verified one",
		Args:  cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range args {
				if err := a.client().RemoveSnapshot(cmd.Context(), name); err != nil {
					return err
				}
				fmt.Fprintf(a.stdout, "%s is removed\n", quote.Text(name))
			}
			return nil
		},
	}
}

func (a *app) snapshotCourierVerb() *cobra.Command {
	return &cobra.Command{
		Use:    "courier",
		Short:  "The process that copies a snapshot to backup.to",
		Hidden: true,
		Args:   noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return snapshots.ServeCourier(cmd.Context(), a.stdin, a.stdout)
		},
	}
}
