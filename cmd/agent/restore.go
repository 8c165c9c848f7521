package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/remote"
	"muster/internal/duration"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
)

func (a *app) restoreVerb() *cobra.Command {
	var yes bool
	var how control.Restoring
	var ago time.Duration
	cmd := &cobra.Command{
		Use:   "restore SNAPSHOT|FILE|--revision N|--ago TIME|--resume ORDER",
		Short: "Restore keys in the running cluster from a snapshot or an earlier revision",
		Long: `Compares the cluster's keys with those in a snapshot, or in an entry of the
archive, shows the differences, and writes the snapshot's keys back. The cluster
keeps working, and clients that watch keys see ordinary changes. The command
takes a new snapshot before it changes anything, so that the restore can be
undone. The undo that it prints changes only the keys that the restore wrote.

A restore does not take a key from the live lease that holds it, such as a lock
or an application's leader key. It lists those keys instead.

--missing restores only keys that were deleted since. Keys that a client writes
or deletes after the comparison stay as the client left them, and are listed.
Large restores take several transactions. If one is interrupted, every board
warns of it, and --resume finishes it without the snapshot and without touching
keys that clients have written since.

Only keys and their leases are restored: not users, roles, access control,
revoked certificates or the revision. "agent recover --from" makes a new cluster
with all of them.

FILE is a snapshot of any etcd from 3.4 on, also of another cluster, compressed
with gzip or not; - is standard input.

--revision and --ago need no snapshot: they read the cluster's own history, as
far back as it is not compacted. --ago takes the last revision that this board
saw at or before that time, and prints that revision. Keys whose leases have
ended since are left out. With a SNAPSHOT or FILE, --revision reads the history
in it.`,
		Example: `  agent restore --check 0007-1234             what would change?
  agent restore --missing 0007-1234           restore only deleted keys
  agent restore --prefix /app/ 0007-1234      only keys that begin with /app/
  agent restore /mnt/usb/lab.db               from a file
  agent restore --missing --ago 10m           restore keys deleted in the last ten minutes`,
		GroupID: groupBackup,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("resume") {
				if err := cmp.Or(checkResume(cmd, args, how.Resume, "prefix", "missing", "after", "revision", "ago"),
					a.canConfirm(yes || how.Check)); err != nil {
					return err
				}
				ctx, stop := untilSignal(cmd.Context())
				defer stop()
				return a.resumeRestore(ctx, how, yes)
			}
			if err := checkSource(cmd, args, how.Revision, ago); err != nil {
				return err
			}
			if err := checkAfter(how.After); err != nil {
				return err
			}
			if err := a.canConfirm(yes || how.Check); err != nil {
				return err
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			source, piped := a.sourceName(strings.Join(args, ""))
			order := a.restoreOrder(remote.Digest("restore", source, how.Prefix,
				fmt.Sprint(how.Missing, how.After, how.Revision, ago)))
			order.piped = piped
			if !how.Check {
				switch f, err := order.repeated(ctx); {
				case err != nil:
					return err
				case f == outcomeResumable:
					return a.resumeRestore(ctx, control.Restoring{Resume: order.sent.ID}, yes)
				case f == outcomeDone:
					return a.sayFollowed(order)
				}
			}
			if len(args) == 0 {
				return a.restoreHistory(ctx, order, how, ago, yes)
			}
			return a.given(ctx, args[0], func(name string) error {
				how.From = name
				return a.restore(ctx, order, how, yes, args[0])
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&how.Prefix, "prefix", "", "only keys that begin with `KEY`")
	f.BoolVar(&how.Missing, "missing", false, "only keys that the cluster does not have; overwrite and remove nothing")
	f.Int64Var(&how.After, "after", 0, "only keys that were written or deleted in the old data after `REVISION`")
	f.Int64Var(&how.Revision, "revision", 0, "restore the keys as they were at revision `N` of the cluster")
	f.Var((*duration.Flag)(&ago), "ago", "restore the keys as they were that `TIME` ago, as in 10m")
	addResumeFlag(cmd, &how.Resume)
	f.BoolVar(&how.Check, "check", false, "only show what would change")
	f.BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

// given calls use with the name of a snapshot of this board. One that is named as a file is lent to the board
// meanwhile. If this process is killed, the agent removes its copy.
func (a *app) given(ctx context.Context, name string, use func(name string) error) error {
	if !isFile(name) {
		return use(name)
	}
	s, release, err := a.holdFile(ctx, name, a.client().HoldSnapshot)
	defer release()
	if err != nil {
		return err
	}
	if err = use(s.Name); a.laptop.followed { // the loan may have ended, and another snapshot have taken its name
		return err
	}
	// Also after a signal, but then not for long: another snapshot may keep the store busy.
	removing, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(5*time.Second, cancel) })()
	return errors.Join(err, a.client().DiscardUpload(removing, s.Name))
}

// holdFile hands a snapshot file to the agent by hold. ctx ends the upload; afterwards the loan lasts until release.
func (a *app) holdFile(ctx context.Context, path string,
	hold func(context.Context, io.Reader) (control.Snapshot, error)) (s control.Snapshot, release func(), err error) {
	holding, release := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, release)()
	s, err = a.importFile(ctx, path, func(_ context.Context, file io.Reader) (control.Snapshot, error) {
		return hold(holding, file)
	})
	return s, release, err
}

// importFile hands a snapshot file to the agent by send.
func (a *app) importFile(ctx context.Context, path string,
	send func(context.Context, io.Reader) (control.Snapshot, error)) (control.Snapshot, error) {
	f, err := a.openSnapshot(ctx, path)
	if err != nil {
		return control.Snapshot{}, err
	}
	defer f.Close()
	return send(ctx, f)
}

// isFile takes what looks like a path, or is one, for a file. Snapshots of a board have other names.
func isFile(name string) bool {
	_, err := os.Stat(name)
	return err == nil || name == standardStream || strings.Contains(name, "/")
}

// shownKeys is how many keys are named before the rest is only counted.
const shownKeys = 10

func (a *app) restore(ctx context.Context, order *keysOrder, how control.Restoring, yes bool, shown string) error {
	how.KeysOnly, how.Reuse = true, !how.Check
	ask, n := how, 0
	var held [][]byte
	ask.Check = true
	would, err := a.client().Restore(ctx, ask, func(d control.Difference) {
		if d.Held {
			if len(held) < shownKeys {
				held = append(held, d.Key)
			}
		} else if n++; n <= shownKeys {
			fmt.Fprintln(a.stdout, differenceText(d))
		}
	})
	if err != nil {
		return err
	}
	if n > shownKeys {
		fmt.Fprintf(a.stdout, "  … and %d more\n", n-shownKeys)
	}
	if err := would.Err(); err != nil {
		return err
	}
	if would.NoLog {
		fmt.Fprintln(a.stdout, "the log of this data is gone or damaged, so its last writes may be missing")
	}
	a.sayHeld(held, would.Held)
	a.sayExpired(would)
	// A recovery is no remedy for the few writes after a fork, or for a mistake.
	if how.After == 0 && how.Revision == 0 && !how.IsUndo() {
		fmt.Fprintln(a.stdout, notRestoredText(shown, a.reader()))
	}
	switch {
	case n == 0 && would.Held > 0:
		return a.sayln("there is nothing else to restore")
	case n == 0 && how.IsUndo():
		return a.sayln("there is nothing to undo: none of the keys is still as that restore left it")
	case n == 0:
		fmt.Fprintln(a.stdout, "there is nothing to restore: the cluster has the same keys")
		if how.Prefix != "" {
			fmt.Fprintf(a.stdout, "only keys that begin with exactly %q were compared, and there may be none; "+
				"a prefix has no wildcards\n", how.Prefix)
		}
		return nil
	}
	what := restoredText(would)
	if how.Check {
		fmt.Fprintf(a.stdout, "a restore would change this: %s\n", what)
		return nil
	}
	if err := a.confirm(ctx, yes, fmt.Sprintf("The restore changes this in the running cluster: %s.",
		what)); err != nil {
		return err
	}
	// The owner has confirmed the differences as of that revision, and no later ones.
	how.Since, how.TellLeft = would.Revision, true
	if how.ID, err = order.begin(ctx, "", control.Deleted{}); err != nil {
		return err
	}
	left := 0
	done, err := a.client().Restore(control.OnWait(ctx, a.progressLines()), how, func(d control.Difference) {
		if d.Left {
			left++
			fmt.Fprintln(a.stdout, leftText(d))
		}
	})
	if over, err := a.endRestore(ctx, order, how, done, err); over {
		return err
	}
	a.sayRestored(done)
	// With --missing or in an undo, a second run would not overwrite them either.
	if left = max(left, done.Left); left > 0 && !how.Missing && !how.IsUndo() {
		fmt.Fprintf(a.stdout, "%s changed meanwhile and left as it is; %s if you want the old value\n",
			output.Count(left, "key"), again(how, done.Saved))
	}
	a.sayUndo(how, done, "write from now on")
	return nil
}

func (a *app) restoreOrder(digest string) *keysOrder {
	return &keysOrder{app: a, verb: bootstrap.CommandRestore, digest: digest, patience: restartPatience}
}

// endRestore reports a restore whose request has failed. It returns false for one that has answered to the end.
func (a *app) endRestore(ctx context.Context, order *keysOrder, how control.Restoring, done control.Restored,
	failed error) (bool, error) {
	switch finished, err := order.end(ctx, failed, done.Unfinished != ""); {
	case err != nil:
		return true, err
	case finished:
		return true, a.sayFollowed(order)
	case failed != nil:
		return true, a.restoreFailure(failed, how, done)
	}
	return false, nil
}

// sayFollowed reports a restore of which only the ledger has told the end.
func (a *app) sayFollowed(order *keysOrder) error {
	return a.sayln("restored: the order " + order.sent.ID +
		" has run to its end; the state from before is in " + a.reader().Quoted("agent snapshot list"))
}

func (a *app) sayRestored(done control.Restored) {
	what := cmp.Or(restoredText(done), "nothing")
	if done.Left > 0 {
		what += fmt.Sprintf(", except %d that a client changed first", done.Left)
	}
	fmt.Fprintf(a.stdout, "restored: %s\n", what)
}

func (a *app) sayExpired(r control.Restored) {
	if r.Expired > 0 {
		fmt.Fprintf(a.stdout, "left out: %s whose lease has ended since\n", output.Count(r.Expired, "key"))
	}
}

// sayHeld lists the first of the keys that stay with their leases, and counts all of them.
func (a *app) sayHeld(first [][]byte, all int) {
	for _, key := range first {
		fmt.Fprintf(a.stdout, "  %q is left alone: a live lease holds it\n", key)
	}
	if all > 0 {
		fmt.Fprintf(a.stdout, "left out: %s held by a live lease. To restore such a key, first stop its application "+
			"and let the lease expire.\n", output.Count(all, "key"))
	}
}

// sayUndo names the command that undoes a restore. An older agent can only restore the whole snapshot from before, and
// clientsDo says which writes of clients that would revert too.
func (a *app) sayUndo(how control.Restoring, done control.Restored, clientsDo string) {
	if done.Saved == "" {
		return
	}
	w, reach := a.reader(), "reverts only the restored keys that clients have not changed since"
	if done.Undo == "" {
		reach = "also reverts what clients " + clientsDo
	}
	fmt.Fprintln(a.stdout, "an undo works on "+w.Board()+" only, and "+reach)
	fmt.Fprintf(a.stdout, "to undo it: %s\n", w.Remote(undoCommand(how, cmp.Or(done.Undo, done.Saved)), w.Speaker))
}

// restoreFailure says what a failed restore has left behind, and how to go on.
func (a *app) restoreFailure(err error, how control.Restoring, done control.Restored) error {
	switch {
	case errors.Is(err, control.ErrRefused):
		return err
	case errors.Is(err, remote.ErrLost):
		return exit.New(exit.Failed, err, undoHint(done).Then(problem.NothingToResume.Remedy()))
	case done.Unfinished != "":
		return exit.New(exit.Failed, err,
			undoHint(done).Then(problem.ResumeRestore.Remedy(a.reader().Board(), done.Unfinished).At(a.laptop.source())))
	case done.Saved == "" && done.Revision != 0:
		return exit.New(exit.Failed, err, undoHint(done).Then(problem.Note(again(how, "")+" to go on")))
	}
	return exit.New(exit.Failed, err, undoHint(done).Then(problem.NothingToResume.Remedy()))
}

// notRestoredText says what a restore leaves out. shown is its source as the owner named it.
func notRestoredText(shown string, w wording.Reader) string {
	const text = "only keys and their leases are restored: not users, roles, access control, revoked certificates " +
		"or the revision"
	if !isFile(shown) || shown == standardStream {
		// Data in the archive is no source for a recovery, and standard input is used up.
		return text + "; " + w.Quoted("agent recover --from SNAPSHOT") + " makes a new cluster with all of them"
	}
	return fmt.Sprintf("%s; `%s` makes a new cluster with all of them", text,
		w.Remote("agent recover --from "+quote.Text(quote.Shell(shown)), ""))
}

// undoCommand keeps the prefix: without it, the undo would compare all other keys, and an older agent would revert them.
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
		return problem.Note("the state from before is in snapshot " + r.Saved)
	case r.Revision == 0: // the agent's last line did not arrive
		return problem.Hint(`if keys were changed, the state from before is the newest snapshot in "agent snapshot list"`)
	}
	return problem.NothingChanged.Remedy()
}

func leftText(d control.Difference) string {
	if d.Now == nil {
		return fmt.Sprintf("  %q is left alone: a client deleted it meanwhile", d.Key)
	}
	return fmt.Sprintf("  %q is left alone: a client wrote it meanwhile", d.Key)
}

func restoredText(r control.Restored) string {
	var parts []string
	for _, p := range []struct {
		n    int
		what string
	}{{r.Returned, "brought back"}, {r.Changed, "set to the old value"}, {r.Removed, "removed"}} {
		if p.n > 0 {
			parts = append(parts, output.Count(p.n, "key")+" "+p.what)
		}
	}
	return strings.Join(parts, ", ")
}

// differenceText is one line. Keys are any bytes, and must not reach a terminal as they are.
func differenceText(d control.Difference) string {
	switch {
	case d.Now == nil:
		return fmt.Sprintf("  %q is gone", d.Key)
	case d.Old == nil:
		return fmt.Sprintf("  %q is newer, and would be removed", d.Key)
	}
	return fmt.Sprintf("  %q has another value", d.Key)
}
