package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/quote"
)

const (
	// deleteRequestTimeout is above the 20 s for which a member lets a request wait for memory.
	deleteRequestTimeout = 30 * time.Second
	deleteProgressEvery  = 5 * time.Second
)

type deleteOptions struct {
	orderOptions
	prefix, format      string
	all, check, compact bool
}

// deleteResult is what `agent delete -o json` prints.
type deleteResult struct {
	Found     int64 `json:"found"`
	Revision  int64 `json:"revision"` // at which they were found
	Deleted   int64 `json:"deleted"`
	Left      int64 `json:"left"`
	Compacted bool  `json:"compacted"`
}

func (a *app) deleteVerb() *cobra.Command {
	var o deleteOptions
	cmd := &cobra.Command{
		Use:   "delete PREFIX|--all",
		Short: "Delete all keys with a prefix, in pieces that small boards can apply",
		Long: `Counts the keys that begin with PREFIX, asks, and deletes about a thousand at a
time. One request for all of them would need memory for each key on every voter.
It works on any board, also while the database is full, and goes on after a
failover. After an interruption, run it again.

The deletion is not atomic: clients see the keys go in their order, and keys
that are written meanwhile may stay.

Deleted keys take memory and room until the history is compacted. --compact does
that at the end, for all keys of the cluster: watches that lag must then read
their keys again, and only a snapshot can undo the deletion.`,
		Example: `  agent delete --check logs/       only count the keys
  agent delete logs/
  agent delete --compact logs/     and free their memory now`,
		GroupID: groupClients,
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				o.prefix = args[0]
			}
			if o.all == (o.prefix != "") {
				return exit.Usage(helpHint("delete"), "needs either a PREFIX that is not empty, or --all for every key")
			}
			if err := a.checkOrder(orderOptions{o.yes || o.check, o.timeout}); err != nil {
				return err
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			r, err := a.deleteKeys(ctx, o)
			switch {
			case err != nil:
				return err
			case o.format == "json":
				return output.WriteJSON(a.stdout, r)
			}
			_, err = fmt.Fprintln(a.stdout, output.Printable(o.outcome(r)))
			return err
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.all, "all", false, "delete every key of the cluster")
	f.BoolVar(&o.check, "check", false, "only count the keys")
	f.BoolVar(&o.compact, "compact", false, "then drop the history of all keys, which frees the memory")
	o.add(f)
	f.Lookup("timeout").Usage = "how long to wait without progress"
	addOutputFlag(cmd, &o.format)
	return cmd
}

func (a *app) deleteKeys(ctx context.Context, o deleteOptions) (r deleteResult, err error) {
	access, err := a.access(ctx)
	if err == nil {
		err = usable(access)
	}
	if err != nil {
		return r, err
	}
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: access.Endpoints, CA: access.CA, Cert: access.Cert,
		Key: access.Key, RequestTimeout: min(o.timeout, deleteRequestTimeout)})
	if err != nil {
		return r, err
	}
	defer c.Close()
	d := c.Deletion(o.prefix, o.timeout)
	if r.Found, r.Revision, err = d.Count(ctx); err != nil {
		return r, deleteFailure(err, `nothing was changed; "agent status" shows whether the cluster works`)
	}
	if r.Left = r.Found; o.check || r.Found == 0 && !o.compact {
		return r, nil
	}
	quiet := o.format == "json"
	if !quiet || !o.yes {
		if err := a.confirm(ctx, o.yes, o.question(r.Found)); err != nil {
			return r, err
		}
	}
	say, said := a.progressLines(), a.now()
	err = d.Run(ctx, func(keys int64) {
		if r.Deleted += keys; !quiet && a.now().Sub(said) >= deleteProgressEvery {
			say(fmt.Sprintf("%d of %d keys are deleted", r.Deleted, r.Found))
			said = a.now()
		}
	})
	var revision int64
	if err == nil {
		r.Left, revision, err = d.Count(ctx)
	}
	if err == nil && o.compact {
		if !quiet {
			say("compacting the history, which can take minutes")
		}
		r.Compacted, err = true, d.Compact(ctx, revision)
	}
	if err != nil {
		return r, deleteFailure(err, fmt.Sprintf("at least %d of %d keys are deleted; run the command again to go on",
			r.Deleted, r.Found))
	}
	return r, nil
}

func deleteFailure(err error, hint string) *exit.Failure {
	f := exit.New(exit.Failed, err, hint)
	if errors.Is(err, etcd.ErrNoProgress) {
		f.Code = exit.Timeout
	} else if errors.Is(err, context.Canceled) {
		f.Err = errors.New("interrupted")
	}
	return f
}

// keys names n of the chosen keys.
func (o deleteOptions) keys(n int64) string {
	if o.all {
		return output.Count(int(n), "key") + " in the whole cluster"
	}
	return fmt.Sprintf("%s with the prefix %q", output.Count(int(n), "key"), o.prefix)
}

func (o deleteOptions) question(found int64) string {
	if o.compact {
		return "This deletes " + o.keys(found) + ", and drops the history of all keys. Only a snapshot can undo it."
	}
	return "This deletes " + o.keys(found) + "."
}

func (o deleteOptions) outcome(r deleteResult) string {
	switch {
	case r.Found == 0 && !r.Compacted && !o.all:
		return "found " + o.keys(0) + "; a prefix has no wildcards"
	case r.Found == 0 && !r.Compacted, o.check:
		return "found " + o.keys(r.Found)
	}
	text := "deleted " + o.keys(r.Deleted)
	if r.Left > 0 {
		text += fmt.Sprintf("; clients wrote %d more meanwhile", r.Left)
	}
	if r.Compacted {
		return text + "\nthe history is compacted"
	}
	return text + "\nthey take memory until the history is compacted; the same command with --compact does that now\n" +
		"to undo it until then: " + fmt.Sprintf("agent restore --missing --prefix %s --revision %d",
		quote.Shell(o.prefix), r.Revision)
}
