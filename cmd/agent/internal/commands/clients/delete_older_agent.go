package clients

import (
	"context"
	"errors"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// requestDeletion has the agent delete keys. An older agent, which still runs after an upgrade, takes no such order.
// The command then does the work itself, and nobody reports an interruption.
func (g *Group) requestDeletion(ctx context.Context, access control.Access, order control.Deleting,
	progress func(control.Deleted)) (done control.Deletion, err error) {
	if done, err = g.Client().Delete(ctx, order, progress); !errors.Is(err, control.ErrOlderAgent) ||
		order.Resume != "" {
		return done, err
	}
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: access.Endpoints, CA: access.CA, Cert: access.Cert,
		Key: access.Key, RequestTimeout: min(order.Patience, etcd.DeleteRequestTimeout)})
	if err != nil {
		return done, err
	}
	defer c.Close()
	d := c.Deletion(string(order.Prefix), order.Patience)
	done.Untracked = true
	done.Found, done.Revision, err = d.Count(ctx)
	if done.Order, done.Left = order, done.Found; err == nil && !order.Check {
		done.Left, err = d.Complete(ctx, order.Compact, func(keys int64, compacting bool) {
			done.Deleted.Deleted, done.Compacted = keys, compacting
			progress(done.Deleted)
		})
	}
	if errors.Is(err, etcd.ErrNoProgress) {
		err = control.MarkStalled(err)
	}
	return done, err
}
