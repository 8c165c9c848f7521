package snapshots

import (
	"context"
	"slices"

	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
)

// breakSeal tells the PostgreSQL that Muster has set up that a batch is about to put old values into its keys, so that
// no replica is promoted on their word. The seal's own old value would not show that, because it may equal the present
// one.
func (x *restorer) breakSeal(ctx context.Context, batch []etcd.Write) error {
	if !slices.ContainsFunc(batch, func(w etcd.Write) bool { return decision.BreaksSeal(string(w.Key)) }) {
		return nil
	}
	return x.withRoom(ctx, func() error {
		return x.now.Retry(ctx, func() error { return x.now.Overwrite(ctx, decision.SealKey, decision.BrokenSeal) })
	})
}
