package admission

import (
	"context"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"

	"muster/bootstrap"
)

// modestRate is how many keys, revisions and leases a client may add each second once their limit is reached. The
// last transaction may exceed it.
const modestRate = 32

// LeasedKeyMemory returns what a member holds for one key while its lease ends.
func LeasedKeyMemory(nameBytes int) int64 {
	return changeMemory(1, max(int64(nameBytes), bootstrap.ShortName), 0)
}

// LeaseMemory is what the keys of one lease may take: half as much as a deletion, because the end of a lease cannot be
// refused.
func LeaseMemory(memory int64) int64 { return applyLimit(memory) / 2 }

// fillsLease reports whether keys that take so much leave no room for another.
func fillsLease(taken, memory int64) bool { return taken+LeasedKeyMemory(0) > LeaseMemory(memory) }

// growthLimit slows the clients down once the data has reached a limit, and stops them at a third more.
type growthLimit struct {
	mu    sync.Mutex
	since time.Time
	added map[client]int64
}

// allows reports whether a client may add n to the present usage.
func (g *growthLimit) allows(c client, n, usage, limit int64) bool {
	return n == 0 || usage < limit || usage < limit+limit/3 && g.allowsSlowly(c, n)
}

// allowsSlowly reports whether a client may add n at the modest rate.
func (g *growthLimit) allowsSlowly(c client, n int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.since) >= time.Second {
		g.since, g.added = time.Now(), map[client]int64{}
	}
	if g.added[c] >= modestRate {
		return false
	}
	g.added[c] += n
	return true
}

// admitGrowth bounds what writes add to every member's memory: the index and the leases. A write waits if a compaction
// will make room for it, and is refused otherwise.
func (g *Gate) admitGrowth(ctx context.Context, c client, d *requestCost) error {
	if len(d.puts) == 0 && d.grant == nil {
		return nil
	}
	var reached bootstrap.Limits
	err := g.hold(ctx, c, d, func() (wait bool, err error) {
		usage := g.scanner.usage.Load()
		if usage == nil {
			// Until the first scan has ended, the data may be at any limit.
			return !g.uncounted.allowsSlowly(c, max(int64(len(d.puts)), 1)), nil
		}
		var history bool
		reached, history, err = g.growthRefusal(ctx, c, d, usage)
		return history && g.throttle.Quota > 0, err
	})
	// A write that has waited and then passed was not refused.
	if reached != 0 && ctx.Err() == nil {
		g.CountRefusal(reached)
	}
	return err
}

// growthRefusal returns why a write may not add to the usage now, the limit that it has reached, and whether
// history is the cause.
func (g *Gate) growthRefusal(ctx context.Context, c client, d *requestCost,
	usage *usage) (reached bootstrap.Limits, history bool, err error) {
	memory := g.weakestMemory()
	limit := bootstrap.LoadLimit(memory)
	const full = "the cluster has %d %s, which is the limit for a member with %d MiB of memory. "
	if d.grant != nil {
		leases := usage.Leases
		if d.grant.ID != 0 {
			leases = min(leases, limit.Leases) // the agents' locks have fixed IDs, and must not be stopped
		}
		if !g.leases.allows(c, 1, leases, limit.Leases) {
			return bootstrap.LimitLeases, false, refusal(full+"Let keys share a lease, and revoke unused leases",
				usage.Leases, "leases", memory>>20)
		}
	}
	var created int64
	for _, put := range d.puts {
		if usage.fullLeases[put.Lease] && !g.hasLease(ctx, put) {
			return bootstrap.LimitRequests, false, refusal("the lease has more keys than a member with %d MiB of memory "+
				"can delete at once. Use a new lease", memory>>20)
		}
		if usage.Keys >= limit.Keys && g.store.count(ctx, &pb.RangeRequest{Key: put.Key}) == 0 {
			created++
		}
	}
	if !g.keys.allows(c, created, usage.Keys, limit.Keys) {
		return bootstrap.LimitKeys, usage.Live().Keys < limit.Keys, refusal(full+"Run `agent status` to see which board "+
			"that is, or delete keys and their history with `agent delete --compact PREFIX`", usage.Keys, "keys", memory>>20)
	}
	// Revisions go by themselves with the next compaction, so modest clients are never stopped.
	if !g.revisions.allows(c, int64(len(d.puts)), min(usage.Revisions, limit.Revisions), limit.Revisions) {
		return bootstrap.LimitRevisions, true, refusal(full+"Write more slowly, compact the history, or shorten "+
			"etcd.history", usage.Revisions, "revisions", memory>>20)
	}
	return 0, false, nil
}

// hasLease reports whether the key of a put has that put's lease already.
func (g *Gate) hasLease(ctx context.Context, put *pb.PutRequest) bool {
	found, err := g.store.get(ctx, put.Key, nil, mvcc.RangeOptions{})
	return err == nil && len(found.KVs) == 1 && found.KVs[0].Lease == put.Lease
}
