package clients

import (
	"context"
	"errors"
	"fmt"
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
	"muster/internal/wording"
)

const deleteProgressEvery = 5 * time.Second

type deleteOptions struct {
	cli.OperationOptions
	prefix, resume, format string
	all, check, compact    bool
	fromSnapshot           string // the command that undoes a compacted deletion, once a snapshot has been saved
}

func (g *Group) deleteCommand() *cobra.Command {
	var o deleteOptions
	cmd := &cobra.Command{
		Use:   "delete PREFIX|--all|--resume ID",
		Short: "Delete all keys with a prefix, in batches that suit small boards",
		Long: `Counts the keys that begin with PREFIX, asks for confirmation, and deletes them
in batches of about a thousand. Deleting them in one request would need memory
for every key on every voter.

The deletion is not atomic. Clients see the keys disappear in key order, and
keys that are written during the deletion may remain.

Deleted keys use memory and disk space until etcd's history is compacted.
--compact compacts the history of all keys in the cluster after the deletion.
Watchers that are behind must then read their keys again, and only a snapshot
can bring the deleted keys back. So the command saves one first. If that fails
or takes longer than --timeout, it asks again, unless you have added --yes.

The command works on any board, even when the database is full, and continues
after a failover. If it is interrupted, every board shows a warning. --resume
then finishes the deletion, and skips keys that clients have written since.`,
		Example: `  agent delete logs/               delete all keys that begin with logs/
  agent delete --check logs/       only count them
  agent delete --compact logs/     delete them and free their memory now`,
		Args: cli.WithUsage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				o.prefix = args[0]
			}
			if cmd.Flags().Changed("resume") {
				if err := retry.CheckResume(cmd, args, o.resume, "all", "compact"); err != nil {
					return err
				}
			} else if o.all == (o.prefix != "") {
				return exit.Usage(cli.HelpHint("delete"),
					"specify either a non-empty PREFIX, or --all to delete every key")
			}
			if err := g.CheckOperation(cli.OperationOptions{Yes: o.Yes || o.check, Timeout: o.Timeout}); err != nil {
				return err
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			r, err := g.deleteKeys(ctx, &o)
			switch {
			case err != nil:
				return err
			case o.format == "json":
				return output.WriteJSON(g.Stdout, r)
			}
			_, err = fmt.Fprintln(g.Stdout, output.Printable(o.outcome(r, g.Reader())))
			return err
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.all, "all", false, "delete every key in the cluster")
	f.BoolVar(&o.check, "check", false, "only count the keys")
	f.BoolVar(&o.compact, "compact", false, "then compact the history of all keys, to free memory")
	retry.AddResumeFlag(cmd, &o.resume)
	o.Add(f)
	f.Lookup("timeout").Usage = "how long to wait without progress"
	cli.AddOutputFlag(cmd, &o.format)
	return cmd
}

// deleteKeys returns what `-o json` prints. When it resumes a deletion, it completes o from the original request.
func (g *Group) deleteKeys(ctx context.Context, o *deleteOptions) (control.Deleted, error) {
	if g.Laptop.Fleet == nil {
		// This waits for an agent that restarts, and refuses a user who may not read the board's key.
		access, err := g.EtcdAccess(ctx)
		if err == nil {
			err = cli.CheckEtcdAccess(access)
		}
		if err != nil {
			return control.Deleted{}, err
		}
	}
	tracked := &retry.KeyOperation{App: g.App, Command: bootstrap.CommandDelete, Patience: o.Timeout}
	if o.resume == "" && !o.check {
		tracked.Digest = remote.Digest("delete", o.prefix, fmt.Sprint(o.compact))
		switch f, err := tracked.FollowEarlier(ctx); {
		case err != nil:
			return control.Deleted{}, err
		case f == retry.Resumable:
			o.resume, tracked.Digest = tracked.Sent.ID, ""
		case f == retry.Done:
			return g.followedDeletion(ctx, o, tracked)
		}
	}
	request := control.Deleting{Prefix: []byte(o.prefix), All: o.all, Compact: o.compact, Resume: o.resume, Check: true,
		Patience: o.Timeout}
	would, err := g.Client().Delete(ctx, request, func(control.Deleted) {})
	if err != nil {
		return would.Deleted, deleteFailure(err,
			problem.Hint(`nothing was changed. Check the cluster with "agent status"`))
	}
	o.prefix, o.all, o.compact = string(would.Request.Prefix), would.Request.All, would.Request.Compact
	if o.check || would.Found == 0 && !o.compact {
		return would.Deleted, nil
	}
	quiet := o.format == "json"
	if !quiet || !o.Yes {
		if err := g.Confirm(ctx, o.Yes, o.question(would.Found)); err != nil {
			return would.Deleted, err
		}
	}
	say := g.ProgressLines()
	if quiet {
		say = func(string) {}
	}
	if o.savesSnapshot(would.Found) {
		if err := g.saveBeforeCompaction(ctx, o, say); err != nil {
			return would.Deleted, err
		}
	}
	request.Check = false
	if request.ID, err = tracked.Begin(ctx, o.resume, would.Deleted); err != nil {
		return would.Deleted, err
	}
	said := g.Now()
	done, err := g.Client().Delete(ctx, request, func(r control.Deleted) {
		switch {
		case r.Compacted:
			say("Compacting etcd's history, which can take several minutes")
		case g.Now().Sub(said) >= deleteProgressEvery:
			say(fmt.Sprintf("Deleting keys (%d/%d)", r.Deleted, r.Found))
			said = g.Now()
		}
	})
	if finished, err := tracked.End(ctx, err, done.Unfinished != ""); err != nil {
		return done.Deleted, err
	} else if finished {
		return g.followedDeletion(ctx, o, tracked)
	}
	if err == nil {
		return done.Deleted, nil
	}
	if !quiet && done.Deleted.Deleted > 0 && !done.Compacted {
		fmt.Fprintln(g.Stdout, output.Printable("To restore the deleted keys: "+o.undo(done.Revision, g.Reader())))
	}
	next := problem.NothingToResume.Remedy()
	if done.Unfinished != "" {
		next = problem.ResumeDeletion.Remedy(g.Reader().Board(), done.Unfinished).At(g.Laptop.Source())
	}
	return done.Deleted, deleteFailure(err,
		problem.Note(fmt.Sprintf("at least %d of %d keys were deleted", done.Deleted.Deleted,
			would.Found)).Then(next))
}

// saveBeforeCompaction takes the snapshot that can undo the deletion. The deletion may go ahead without one, because it
// is the way out when the boards have no room left for a snapshot.
func (g *Group) saveBeforeCompaction(ctx context.Context, o *deleteOptions, say func(string)) error {
	say("Saving a snapshot")
	saving, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	s, err := g.Client().Ask(saving, control.TakeSnapshot)
	switch w := g.Reader(); {
	case err == nil:
		say(output.Printable("Saved snapshot " + s.Name + " on " + w.Board()))
		o.fromSnapshot = w.Remote("agent restore --missing --prefix "+quote.Shell(o.prefix)+" "+s.Name, w.Speaker)
		return nil
	case ctx.Err() != nil:
		return exit.Fail("interrupted", problem.NothingChanged.Remedy())
	case saving.Err() != nil:
		err = fmt.Errorf("it took longer than the --timeout of %v", o.Timeout)
	}
	g.Note("warning: saving a snapshot failed: " + output.OneLine(err.Error()))
	if o.Yes {
		return nil
	}
	return g.Confirm(ctx, false, "Without that snapshot, you may be unable to undo the deletion.")
}

// followedDeletion describes a deletion of which only the ledger has told the end, by the counts before and after.
func (g *Group) followedDeletion(ctx context.Context, o *deleteOptions,
	operation *retry.KeyOperation) (control.Deleted, error) {
	now, err := g.Client().Delete(ctx, control.Deleting{Prefix: []byte(o.prefix), All: o.all, Check: true,
		Patience: o.Timeout}, func(control.Deleted) {})
	if err != nil {
		return now.Deleted, deleteFailure(err, problem.Note("operation "+operation.Sent.ID+" has completed, but the "+
			"remaining keys could not be counted. You do not need to repeat the deletion"))
	}
	r := operation.Sent.Found
	o.resume = operation.Sent.ID // the board may have resumed it, and spared keys
	r.Deleted, r.Left, r.Compacted = r.Found, now.Found, o.compact
	return r, nil
}

func deleteFailure(err error, hint problem.Remedy) error {
	switch {
	case errors.Is(err, control.ErrStalled):
		return exit.New(exit.Timeout, err, hint)
	case errors.Is(err, context.Canceled):
		return exit.Fail("interrupted", hint)
	case exit.Of(err).Code != exit.Failed:
		return err // a refusal, or no agent
	}
	return exit.New(exit.Failed, err, hint)
}

// keys names n of the chosen keys.
func (o deleteOptions) keys(n int64) string {
	if o.all {
		return output.Count(int(n), "key") + " in the whole cluster"
	}
	return fmt.Sprintf("%s with the prefix %q", output.Count(int(n), "key"), o.prefix)
}

// savesSnapshot reports whether a deletion of so many keys begins with a snapshot. A resumed one has had its own.
func (o deleteOptions) savesSnapshot(found int64) bool {
	return o.compact && o.resume == "" && found > 0
}

func (o deleteOptions) question(found int64) string {
	text := "This will delete " + o.keys(found)
	if o.resume != "" {
		text += ", except those that clients have written since the deletion first started"
	}
	text += "." + estimate.Keys(found, estimate.DeletedPerMinute)
	if o.compact {
		text += " It will also compact the history of all keys, so you will need a snapshot to undo it."
	}
	if o.savesSnapshot(found) {
		text += " Muster saves one first."
	}
	return text
}

func (o deleteOptions) outcome(r control.Deleted, w wording.Reader) string {
	switch {
	case r.Found == 0 && !r.Compacted && !o.all && o.resume == "":
		return "Found " + o.keys(0) + ". The prefix is matched literally, without wildcards"
	case r.Found > 0 && o.check && o.resume != "":
		return "Found " + o.keys(r.Found) +
			", including those that clients have written since the deletion first started"
	case r.Found == 0 && !r.Compacted, o.check:
		return "Found " + o.keys(r.Found)
	}
	text := "Deleted " + o.keys(r.Deleted)
	if r.Left > 0 {
		text += fmt.Sprintf(". Clients wrote %d more during the deletion, which remain", r.Left)
	}
	if r.Compacted && o.fromSnapshot != "" {
		return text + ".\nCompacted etcd's history.\nTo undo the deletion: " + o.fromSnapshot
	}
	if r.Compacted {
		return text + ".\nCompacted etcd's history."
	}
	text += ".\nDeleted keys use memory until etcd's history is compacted."
	if o.resume == "" { // else that command would delete the spared keys
		text += " To compact it now, run the same command with --compact."
	}
	return text + "\nTo undo the deletion before the next compaction: " + o.undo(r.Revision, w)
}

// undo returns the command that restores the keys from the revision before the deletion.
func (o deleteOptions) undo(revision int64, w wording.Reader) string {
	return w.Remote(fmt.Sprintf("agent restore --missing --prefix %s --revision %d", quote.Shell(o.prefix),
		revision), "")
}
