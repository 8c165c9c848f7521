package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/estimate"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/retry"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/spelling"
	"muster/internal/wording"
)

func (g *Group) restoreCommand() *cobra.Command {
	var yes bool
	var how control.Restoring
	var ago time.Duration
	cmd := &cobra.Command{
		Use:   "restore SNAPSHOT|FILE|--revision N|--ago TIME|--resume ID",
		Short: "Restore keys from a snapshot or an earlier revision",
		Long: `Compares the cluster's keys with a snapshot or an archive entry, shows the
differences, and writes the old keys back. The cluster keeps running, and
watchers see ordinary changes. --missing restores only deleted keys.

FILE can be a snapshot from etcd 3.4 or later, even from another cluster, and
may be compressed with gzip. Use - for standard input.

A snapshot of another fleet is refused (exit code 5) unless you add
--other-fleet, even if that fleet has the same name. A snapshot of plain etcd
does not say where it comes from, so it is accepted with a warning.

--revision and --ago do not need a snapshot. They read the cluster's own
history, back to the last compaction. --ago 10m selects and prints the newest
revision that the board had seen ten minutes ago. Keys whose leases have ended
since the selected revision are skipped. With a SNAPSHOT or FILE, --revision
reads the history in that snapshot.

The command takes a new snapshot before it changes anything, and prints a
command that undoes the restore. The undo changes only the keys that the restore
wrote.

A restore skips and lists keys that belong to an active lease, such as a lock or
an application's leader key. It also skips and lists keys that a client writes
or deletes after the comparison.

A large restore takes several transactions. If it is interrupted, every board
shows a warning. --resume then finishes it without needing the snapshot, and
skips keys that clients have written since.

Only keys and their leases are restored. To also restore users, roles, access
control, revoked certificates and the revision, create a new cluster with
"agent recover --from".`,
		Example: `  agent restore --missing --ago 10m        undo the deletions of the last 10m
  agent restore --check 0007-1234          show what this snapshot would change
  agent restore --missing 0007-1234        restore only deleted keys
  agent restore --prefix /app/ 0007-1234   restore only keys under /app/
  agent restore /mnt/usb/lab.db            restore from a file`,
		Args: cli.WithUsage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("resume") {
				if err := cmp.Or(retry.CheckResume(cmd, args, how.Resume, "prefix", "missing", "after", "revision",
					"ago"),
					g.CanConfirm(yes || how.Check)); err != nil {
					return err
				}
				ctx, stop := cli.UntilSignal(cmd.Context())
				defer stop()
				return g.resumeRestore(ctx, how, yes)
			}
			if err := checkSource(cmd, args, how.Revision, ago); err != nil {
				return err
			}
			if how.OtherFleet && len(args) == 0 {
				return exit.Usage("remove --other-fleet", "--other-fleet needs a SNAPSHOT or a FILE")
			}
			if err := checkAfter(how.After); err != nil {
				return err
			}
			if err := g.CanConfirm(yes || how.Check); err != nil {
				return err
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			source, piped := g.sourceName(strings.Join(args, ""))
			operation := g.restoreOperation(remote.Digest("restore", source, how.Prefix,
				fmt.Sprint(how.Missing, how.After, how.Revision, ago)))
			operation.Piped = piped
			if !how.Check {
				switch f, err := operation.FollowEarlier(ctx); {
				case err != nil:
					return err
				case f == retry.Resumable:
					return g.resumeRestore(ctx, control.Restoring{Resume: operation.Sent.ID, OtherFleet: how.OtherFleet}, yes)
				case f == retry.Done:
					return g.sayFollowed(operation)
				}
			}
			if len(args) == 0 {
				return g.restoreHistory(ctx, operation, how, ago, yes)
			}
			return g.withSnapshot(ctx, args[0], func(name string) error {
				how.From = name
				return g.restore(ctx, operation, how, yes, args[0])
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&how.Prefix, "prefix", "", "restore only keys that begin with `KEY`")
	f.BoolVar(&how.Missing, "missing", false, "restore only missing keys, and do not overwrite or remove any")
	f.Int64Var(&how.After, "after", 0,
		"restore only keys that were written or deleted in the old data after `REVISION`")
	f.Int64Var(&how.Revision, "revision", 0, "restore the keys as they were at revision `N` of the cluster")
	f.Var((*spelling.DurationFlag)(&ago), "ago", "restore the keys as they were this `TIME` ago, such as 10m")
	f.BoolVar(&how.OtherFleet, "other-fleet", false, "accept a snapshot from another fleet")
	retry.AddResumeFlag(cmd, &how.Resume)
	f.BoolVar(&how.Check, "check", false, "only show what would change")
	f.BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// withSnapshot calls use with the name of a snapshot of this board. One that is named as a file is lent to the board
// meanwhile. If this process is killed, the agent removes its copy.
func (g *Group) withSnapshot(ctx context.Context, name string, use func(name string) error) error {
	if !cli.IsFile(name) {
		return use(name)
	}
	s, release, err := g.holdFile(ctx, name, g.Client().HoldSnapshot)
	defer release()
	if err != nil {
		return err
	}
	if err = use(s.Name); g.Laptop.Followed { // the loan may have ended, and another snapshot have taken its name
		return err
	}
	// Also after a signal, but then not for long: another snapshot may keep the store busy.
	removing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(5*time.Second, cancel) })()
	return errors.Join(err, g.Client().Send(removing, control.DiscardUpload, s.Name))
}

// holdFile hands a snapshot file to the agent by hold. ctx ends the upload; afterwards the loan lasts until release.
func (g *Group) holdFile(ctx context.Context, path string,
	hold func(context.Context, io.Reader) (control.Snapshot, error)) (s control.Snapshot, release func(), err error) {
	holding, release := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, release)()
	s, err = g.importFile(ctx, path, func(_ context.Context, file io.Reader) (control.Snapshot, error) {
		return hold(holding, file)
	})
	return s, release, err
}

// importFile hands a snapshot file to the agent by send.
func (g *Group) importFile(ctx context.Context, path string,
	send func(context.Context, io.Reader) (control.Snapshot, error)) (control.Snapshot, error) {
	f, err := g.openSnapshot(ctx, path)
	if err != nil {
		return control.Snapshot{}, err
	}
	defer f.Close()
	var s control.Snapshot
	if g.Laptop.Fleet == nil {
		s, err = send(ctx, f)
	} else {
		s, err = g.sendCompressed(ctx, f, send)
	}
	if err != nil && path != cli.StandardStream && !errors.Is(err, control.ErrNoAgent) {
		err = fmt.Errorf("%s: %w", quote.Text(path), err) // the board does not know the file's name
	}
	return s, err
}

// shownKeys is how many keys are named before the rest is only counted.
const shownKeys = 10

func (g *Group) restore(ctx context.Context, operation *retry.KeyOperation, how control.Restoring, yes bool,
	shown string) error {
	foreign, err := g.checkOrigin(ctx, how)
	if err != nil {
		return err
	}
	how.OtherFleet = foreign // a needless flag must not be demanded again for --resume
	how.KeysOnly, how.Reuse = true, !how.Check
	ask, n := how, 0
	var held [][]byte
	ask.Check = true
	would, err := g.Client().Restore(ctx, ask, func(d control.Difference) {
		if d.Held {
			if len(held) < shownKeys {
				held = append(held, d.Key)
			}
		} else if n++; n <= shownKeys {
			fmt.Fprintln(g.Stdout, differenceText(d))
		}
	})
	if err != nil {
		return err
	}
	if n > shownKeys {
		fmt.Fprintf(g.Stdout, "  … and %d more\n", n-shownKeys)
	}
	if refusal := problem.Refused(would.Err()); refusal.ID != "" {
		refusal.Fault = g.Reader().Reported(refusal.Fault)
		return refusal.Err()
	}
	if would.NoLog {
		fmt.Fprintln(g.Stdout, "The raft log of the old data is missing or damaged, so its last writes may be missing.")
	}
	g.sayHeld(held, would.Held)
	g.sayExpired(would)
	// A recovery is no remedy for the few writes after a fork, or for a mistake.
	if how.After == 0 && how.Revision == 0 && !how.IsUndo() {
		fmt.Fprintln(g.Stdout, notRestoredText(shown, g.Reader()))
	}
	switch {
	case n == 0 && would.Held > 0:
		return g.Println("There is nothing else to restore.")
	case n == 0 && how.IsUndo():
		return g.Println("There is nothing to undo: all keys that the restore wrote have changed since, and an undo " +
			"keeps such changes.")
	case n == 0:
		fmt.Fprintln(g.Stdout, "There is nothing to restore: the cluster already has the same keys.")
		if how.Prefix != "" {
			fmt.Fprintf(g.Stdout, "Only keys that begin with exactly %q were compared, and there may be none. The "+
				"prefix is matched literally, without wildcards.\n", how.Prefix)
		}
		return nil
	}
	what := plannedText(would)
	if how.Check {
		fmt.Fprintf(g.Stdout, "Without --check, this would %s.\n", what)
		return nil
	}
	if err := g.Confirm(ctx, yes,
		"This will "+what+" in the running cluster."+estimate.Keys(int64(n), estimate.RestoredPerMinute)); err != nil {
		return err
	}
	// The owner has confirmed the differences as of that revision, and no later ones.
	how.Since, how.TellLeft = would.Revision, true
	if how.ID, err = operation.Begin(ctx, "", control.Deleted{}); err != nil {
		return err
	}
	left := 0
	done, err := g.Client().Restore(g.showWaits(ctx), how, func(d control.Difference) {
		if d.Left {
			left++
			fmt.Fprintln(g.Stdout, leftText(d))
		}
	})
	if over, err := g.endRestore(ctx, operation, how, done, err); over {
		return err
	}
	g.sayRestored(done)
	// With --missing or in an undo, a second run would not overwrite them either.
	if left = max(left, done.Left); left > 0 && !how.Missing && !how.IsUndo() {
		fmt.Fprintf(g.Stdout, "Skipped %s that clients changed during the restore. To overwrite those changes, %s.\n",
			output.Count(left, "key"), repeatHint(how, done.Saved))
	}
	g.sayUndo(how, done, "write from now on")
	return nil
}

func (g *Group) restoreOperation(digest string) *retry.KeyOperation {
	return &retry.KeyOperation{App: g.App, Command: bootstrap.CommandRestore, Digest: digest, Patience: restartPatience}
}

// endRestore reports a restore whose request has failed. It returns false for one that has answered to the end.
func (g *Group) endRestore(ctx context.Context, operation *retry.KeyOperation, how control.Restoring, done control.Restored,
	failed error) (bool, error) {
	switch finished, err := operation.End(ctx, failed, done.Unfinished != ""); {
	case err != nil:
		return true, err
	case finished:
		return true, g.sayFollowed(operation)
	case failed != nil:
		return true, g.restoreFailure(failed, how, done)
	}
	return false, nil
}

// sayFollowed reports a restore of which only the ledger has told the end.
func (g *Group) sayFollowed(operation *retry.KeyOperation) error {
	return g.Println("Restore complete (operation " + operation.Sent.ID +
		"). To find the snapshot of the previous state, run " + g.Reader().Quoted("agent snapshot list"))
}

func (g *Group) sayRestored(done control.Restored) {
	what := cmp.Or(restoredText(done), "no keys changed")
	if done.Left > 0 {
		what += fmt.Sprintf(", except %d that a client changed first", done.Left)
	}
	fmt.Fprintf(g.Stdout, "Restore complete: %s.\n", what)
}

func (g *Group) sayExpired(r control.Restored) {
	if r.Expired > 0 {
		fmt.Fprintf(g.Stdout, "Skipping %s whose lease has since ended.\n", output.Count(r.Expired, "key"))
	}
}

// sayHeld lists the first of the keys that stay with their leases, and counts all of them.
func (g *Group) sayHeld(first [][]byte, all int) {
	for _, key := range first {
		fmt.Fprintf(g.Stdout, "  %q is skipped: it belongs to an active lease\n", key)
	}
	if all > 0 {
		fmt.Fprintf(g.Stdout, "Skipping %s with an active lease. To restore such a key, first stop its application "+
			"and let the lease expire.\n", output.Count(all, "key"))
	}
}

// sayUndo names the command that undoes a restore. A snapshot that was stored without a .written file can only be
// restored as a whole, and clientsDo says which writes of clients that would revert too.
func (g *Group) sayUndo(how control.Restoring, done control.Restored, clientsDo string) {
	if done.Saved == "" {
		return
	}
	w, reach := g.Reader(), "reverts only the restored keys that clients have not changed since"
	if done.Undo == "" {
		reach = "also reverts what clients " + clientsDo
	}
	fmt.Fprintln(g.Stdout, "You can undo this restore only on "+w.Board()+", because the snapshot of the "+
		"previous state is stored there. The undo "+reach+".")
	fmt.Fprintf(g.Stdout, "To undo it: %s\n", w.Remote(undoCommand(how, cmp.Or(done.Undo, done.Saved)), w.Speaker))
}

// restoreFailure says what a failed restore has left behind, and how to go on.
func (g *Group) restoreFailure(err error, how control.Restoring, done control.Restored) error {
	switch {
	case errors.Is(err, control.ErrRefused):
		return err
	case errors.Is(err, control.ErrLost):
		return exit.New(exit.Failed, err, undoHint(done).Then(problem.NothingToResume.Remedy()))
	case done.Unfinished != "":
		return exit.New(exit.Failed, err,
			undoHint(done).Then(problem.ResumeRestore.Remedy(g.Reader().Board(),
				done.Unfinished).At(g.Laptop.Source())))
	case done.Saved == "" && done.Revision != 0:
		return exit.New(exit.Failed, err, undoHint(done).Then(problem.Note(repeatHint(how, "")+" to continue")))
	}
	return exit.New(exit.Failed, err, undoHint(done).Then(problem.NothingToResume.Remedy()))
}

// notRestoredText says what a restore leaves out. shown is its source as the owner named it.
func notRestoredText(shown string, w wording.Reader) string {
	const text = "Only keys and their leases are restored. To also restore users, roles, access control, revoked " +
		"certificates and the revision, create a new cluster with"
	if !cli.IsFile(shown) || shown == cli.StandardStream {
		// Data in the archive is no source for a recovery, and standard input is used up.
		return text + " " + w.Quoted("agent recover --from SNAPSHOT") + "."
	}
	return fmt.Sprintf("%s `%s`.", text,
		w.Remote("agent recover --from "+quote.Text(quote.Shell(shown)), ""))
}

// undoCommand keeps the prefix: without it, the undo would compare all other keys.
func undoCommand(how control.Restoring, saved string) string {
	if how.Prefix == "" {
		return "agent restore " + saved
	}
	return fmt.Sprintf("agent restore --prefix %s %s", quote.Shell(how.Prefix), saved)
}

// undoHint says what a failed restore has left behind.
func undoHint(r control.Restored) problem.Remedy {
	switch {
	case r.Saved != "":
		return problem.Note("the state before the restore is saved in snapshot " + r.Saved)
	case r.Revision == 0: // the agent's last line did not arrive
		return problem.Hint(`if any keys were changed, the newest snapshot in "agent snapshot list" has the state ` +
			"before the restore")
	}
	return problem.NothingChanged.Remedy()
}

func leftText(d control.Difference) string {
	if d.Now == nil {
		return fmt.Sprintf("  %q is skipped: a client deleted it during the restore", d.Key)
	}
	return fmt.Sprintf("  %q is skipped: a client wrote it during the restore", d.Key)
}

// plannedText completes "This will".
func plannedText(r control.Restored) string {
	return cmp.Or(keyCounts(r, "restore %s", "revert %s", "remove %s"), "change nothing")
}

func restoredText(r control.Restored) string {
	return keyCounts(r, "%s restored", "%s reverted", "%s removed")
}

// keyCounts puts each count of a restore into its format, and leaves out those that are 0.
func keyCounts(r control.Restored, returned, changed, removed string) string {
	var parts []string
	for _, p := range []struct {
		n            int
		noun, format string
	}{{r.Returned, "deleted key", returned}, {r.Changed, "changed key", changed}, {r.Removed, "newer key", removed}} {
		if p.n > 0 {
			parts = append(parts, fmt.Sprintf(p.format, output.Count(p.n, p.noun)))
		}
	}
	if last := len(parts) - 1; last > 0 {
		return strings.Join(parts[:last], ", ") + " and " + parts[last]
	}
	return strings.Join(parts, "")
}

// differenceText is one line. Keys are any bytes, and must not reach a terminal as they are.
func differenceText(d control.Difference) string {
	switch {
	case d.Now == nil:
		return fmt.Sprintf("  %q is missing from the cluster", d.Key)
	case d.Old == nil:
		return fmt.Sprintf("  %q exists only in the cluster, and would be removed", d.Key)
	}
	return fmt.Sprintf("  %q has a different value in the cluster", d.Key)
}

// restartPatience is how long a laptop waits for the board of a restore to come back.
const restartPatience = 5 * time.Minute

// showWaits returns a context that prints a line whenever a restore begins to wait.
func (g *Group) showWaits(ctx context.Context) context.Context {
	say := g.ProgressLines()
	return control.OnWait(ctx, func(why error) { say(g.Reader().Reported(g.Reader().Problem(problem.Of(why)))) })
}
