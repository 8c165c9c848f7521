package backup

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

func (g *Group) salvageCommand() *cobra.Command {
	var format, prefix string
	var after int64
	var dismiss bool
	cmd := &cobra.Command{
		Use:   "salvage [ARCHIVE|DIR]",
		Short: "List archived keys that are missing from the cluster",
		Long: `When a board stops using its etcd data, for example after a recovery or because
the fleet had two clusters, it moves the data to its archive. Without an
argument, this command lists the archive. With the name of an entry, it lists
the keys in that entry that the cluster does not have, or has with a different
value. It does not change anything.

A key can be missing from the cluster because a write was lost, or because a
client deleted it later. Muster cannot tell which. To write missing keys back,
run "agent restore --missing ARCHIVE". If the raft log in an archived data
directory is missing or damaged, the most recent writes may be missing from that
data.

If archived data contains committed writes that the cluster does not have, every
board shows a warning with the command that lists them. That command uses
--after to leave out older keys. The warning clears when you restore the keys.

To clear the warning without restoring anything, use --dismiss on any board. You
can do the same for the warning about an interrupted restore or deletion.

DIR is the data directory of a stopped etcd 3.4 or later, or the member
directory in it, such as /mnt/var/lib/muster/etcd on an old SD card. The agent
works on a temporary copy, which needs free disk space for twice the database
and its raft log, plus 130 MB.`,
		Example: `  agent salvage                                 list the archive
  agent salvage 0003-recover-1a2b3c4d           list keys that the cluster lacks
  agent salvage 0003-recover-1a2b3c4d -o json   include the values, in base64
  agent salvage /mnt/var/lib/muster/etcd        read an SD card mounted at /mnt`,
		Args: cli.WithUsage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			if err := checkAfter(after); err != nil {
				return err
			}
			if dismiss {
				return g.dismissLostWrites(ctx, args)
			}
			if len(args) == 0 {
				return g.listArchive(ctx, format)
			}
			outside, err := g.isOutside(ctx, args[0])
			if err != nil {
				return err
			}
			return g.salvage(ctx, format, after, func(ctx context.Context, tell func(control.Difference)) error {
				if outside {
					return g.salvageOutside(ctx, args[0], prefix, after, tell)
				}
				how := control.Restoring{From: args[0], Prefix: prefix, After: after, Check: true}
				read, err := g.Client().Restore(ctx, how, tell)
				g.warnOfNoLog(read)
				return err
			})
		},
	}
	cli.AddOutputFlag(cmd, &format)
	cmd.Flags().StringVar(&prefix, "prefix", "", "list only keys that begin with `KEY`")
	cmd.Flags().Int64Var(&after, "after", 0,
		"list only keys that were written or deleted in the old data after `REVISION`")
	cmd.Flags().BoolVar(&dismiss, "dismiss", false,
		`clear the "agent status" warning that archived data has writes which the cluster lacks, or that a restore `+
			"or deletion was interrupted. Give the name or ID from the warning as ARCHIVE. No data is changed")
	return cmd
}

// warnOfNoLog writes to standard error, so that the list of keys stays usable for scripts.
func (g *Group) warnOfNoLog(read control.Restored) {
	if read.NoLog {
		fmt.Fprintln(g.Stderr, "agent: warning: the raft log of the old data is missing or damaged, so its last "+
			"writes may be missing from this comparison")
	}
}

func checkAfter(revision int64) error {
	if revision < 0 {
		return &exit.Failure{Code: exit.BadUsage,
			Err: fmt.Errorf("--after %d: a revision cannot be negative", revision)}
	}
	return nil
}

func (g *Group) dismissLostWrites(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return exit.New(exit.BadUsage, errors.New("--dismiss needs the name of an archive entry or the ID of an "+
			"operation"), problem.Hint("run `agent status` to find it in the warning that you want to dismiss"))
	}
	if err := g.Client().Send(ctx, control.DismissLostWrites, args[0]); err != nil {
		return err
	}
	if args[0] == problem.ForgottenWrites.ID || bootstrap.IsOperationID(args[0]) {
		return g.Println("Dismissed the warning on all boards.")
	}
	fmt.Fprintf(g.Stdout, "Dismissed the warning on all boards. Archive entry %s is kept.\n", args[0])
	return nil
}

func (g *Group) listArchive(ctx context.Context, format string) error {
	list, err := g.Client().Ask(ctx, control.GetArchive)
	switch {
	case err != nil:
		return err
	case format == "json":
		return output.WriteJSON(g.Stdout, list)
	case len(list) == 0:
		fmt.Fprintln(g.Stdout, "The archive is empty: this board keeps no old etcd data. It never had any, or "+
			"deleted it because the cluster has all of it. Each board has its own archive.")
		return nil
	}
	t := output.NewTable(g.Stdout)
	defer t.Flush()
	fmt.Fprintln(t, "ARCHIVE\tARCHIVED\tSTATE\tCLUSTER\tSIZE")
	for _, e := range output.Escaped(list) {
		at, why := "?", output.OrDash(control.StateWords(e.Why, "none"))
		if !e.At.IsZero() {
			at = e.At.In(g.Now().Location()).Format(time.DateTime)
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", e.Name, at, why, output.OrDash(e.Cluster),
			output.Size(&e.Size))
	}
	return nil
}

// isOutside reports whether an argument is a directory and no entry of the archive.
func (g *Group) isOutside(ctx context.Context, name string) (bool, error) {
	if strings.ContainsRune(name, filepath.Separator) {
		return true, nil
	}
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		return false, nil
	}
	list, err := g.Client().Ask(ctx, control.GetArchive)
	return !slices.ContainsFunc(list, func(e control.ArchiveEntry) bool { return e.Name == name }), err
}

// salvageOutside sends the agent what is in a directory: its own account may not read that.
func (g *Group) salvageOutside(ctx context.Context, dir, prefix string, after int64,
	tell func(control.Difference)) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	data, err := snapshots.OpenOutside(dir)
	if err != nil {
		return err
	}
	defer data.Close()
	if warning := data.Warning(); warning != "" {
		fmt.Fprintln(g.Stderr, "agent: warning: "+quote.Text(warning))
	}
	packed, w := io.Pipe()
	sent := make(chan error, 1)
	go func() {
		err := data.Pack(w)
		w.CloseWithError(err)
		sent <- err
	}()
	what := control.Outside{Path: dir, Size: data.Size(), Prefix: prefix, After: after}
	read, err := g.Client().Salvage(ctx, what, packed, tell)
	packed.Close()
	if data.Warning() == "" {
		g.warnOfNoLog(read)
	}
	// What cannot be read here is the reason for whatever the agent says of it.
	if unread := <-sent; unread != nil && !errors.Is(unread, io.ErrClosedPipe) {
		return unread
	}
	return err
}

// salvage prints the keys that only the old data has, each as soon as find tells it: their values can be larger than
// this board's memory.
func (g *Group) salvage(ctx context.Context, format string, after int64,
	find func(context.Context, func(control.Difference)) error) error {
	finding, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	out, n := bufio.NewWriter(cli.ContextWriter(ctx, g.Stdout)), 0
	write := writeSalvagedLine
	if format == "json" {
		write = writeSalvagedJSON
	}
	err := find(finding, func(d control.Difference) {
		if d.Old == nil && after == 0 || !d.After(after) {
			return
		}
		if err := write(out, d, n == 0); err != nil {
			stop(err)
		}
		n++
	})
	switch {
	case err != nil:
		// The JSON array stays open, so that no program takes the list for a whole one.
		_ = out.Flush()
		return cmp.Or(context.Cause(finding), err)
	case format == "json" && n == 0:
		out.WriteString("[]\n")
	case format == "json":
		out.WriteString("\n]\n")
	case n == 0:
		out.WriteString("The cluster already has everything that is in the old data.\n")
	}
	return out.Flush()
}

func writeSalvagedLine(w io.Writer, d control.Difference, _ bool) error {
	if d.Old == nil {
		_, err := fmt.Fprintf(w, "%q  deleted in the old data, but still in the cluster (at revision %d)\n", d.Key,
			d.NowRevision)
		return err
	}
	where := "only in the old data"
	if d.Now != nil {
		where = fmt.Sprintf("has a different value in the cluster (at revision %d)", d.NowRevision)
	}
	_, err := fmt.Fprintf(w, "%q  revision %d, %s\n", d.Key, d.OldRevision, where)
	return err
}

// writeSalvagedJSON writes one element of an array, as writeJSON would indent it.
func writeSalvagedJSON(w io.Writer, d control.Difference, first bool) error {
	element, err := json.MarshalIndent(d, "  ", "  ")
	if err != nil {
		return err
	}
	before := ","
	if first {
		before = "["
	}
	_, err = fmt.Fprintf(w, "%s\n  %s", before, element)
	return err
}
