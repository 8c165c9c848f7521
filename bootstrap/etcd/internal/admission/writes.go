package admission

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

const (
	// Writes of these sizes wait for a slot. Smaller ones, such as the agent's, never queue behind larger ones.
	mediumWrite, largeWrite = 4 << 10, 64 << 10

	// changeOverhead is what a member holds for each key that a write changes, beside copies of the name: the record in
	// three buffers, the entry in the index, and the event. eventOverhead comes on top for each watch of the key.
	changeOverhead, eventOverhead = 560, 96
	// assuredChanges is how many keys a write may always change: etcd's default for one transaction.
	assuredChanges = 128
)

// applyLimit is how much of a board's memory one write may take while it is applied. Members apply one at a time.
func applyLimit(memory int64) int64 { return memory / 4 }

// changeMemory returns what a member holds while it changes so many keys, whose names have so many bytes.
func changeMemory(keys, names, fanOut int64) int64 {
	return keys*(changeOverhead+fanOut*eventOverhead) + 3*names
}

// admitApply refuses a write that the weakest member could not apply. Once in the raft log, it would kill that member
// again at every start.
func (g *Gate) admitApply(ctx context.Context, d *requestCost) error {
	if !d.writes {
		return nil
	}
	memory := g.weakestMemory()
	left := applyLimit(memory)
	keys, err := g.changedKeys(ctx, d)
	if err != nil {
		return err
	}
	if keys > assuredChanges {
		left -= changeMemory(keys, 0, max(g.watches.fanOut(), g.others.Load().FanOut))
		if left >= 0 {
			left -= changeMemory(0, g.changedNames(ctx, d), 0)
		}
		if left < 0 {
			return g.tooLarge("changing %d keys at once and notifying their watchers needs more memory than a member "+
				"with %d MiB can spare. Change fewer keys at a time, or delete them with `agent delete PREFIX`",
				keys, memory>>20)
		}
	}
	if len(d.reads) == 0 {
		return nil
	}
	if d.echoed() <= max(4*d.bytes, chunkMemory) {
		// Only this member encodes the response, so the others take half.
		if fits, err := g.fit(ctx, d, 2*left); err != nil || fits {
			return err
		}
	}
	return g.tooLarge("this write loads too many keys for a member with %d MiB of memory. Compare, return or read "+
		"fewer keys at a time", memory>>20)
}

func (g *Gate) changedKeys(ctx context.Context, d *requestCost) (int64, error) {
	keys := int64(len(d.puts))
	for _, r := range d.deletes {
		if len(r.RangeEnd) == 0 {
			keys++
			continue
		}
		if err := g.store.authorizeDeletion(ctx, r); err != nil {
			return 0, err
		}
		keys += g.store.count(ctx, r)
	}
	return keys, nil
}

// namesPerPage is how many names are read from the index at once. They are not copied, so their length does not matter.
const namesPerPage = 256

// changedNames returns the bytes of the names that a write changes. It asks the index, because the statistics may not
// include these keys yet, as when the member has just been sent a database.
func (g *Gate) changedNames(ctx context.Context, d *requestCost) (bytes int64) {
	for _, put := range d.puts {
		bytes += int64(len(put.Key))
	}
	for _, r := range d.deletes {
		names := &pb.RangeRequest{Key: r.Key, RangeEnd: r.RangeEnd, KeysOnly: true}
		for kv, err := range g.store.keys(ctx, names, namesPerPage) {
			if err != nil {
				break // sizingInterrupted will report it
			}
			bytes += int64(len(kv.Key))
		}
	}
	return bytes
}

// writeQueue limits the bytes of the writes under way. Each is held several times on each member.
type writeQueue struct {
	bytes         clientLimit
	medium, large chan struct{} // one element for each write under way
}

func newWriteQueue(memory int64) *writeQueue {
	slots := max(memory>>27, 4)
	return &writeQueue{bytes: clientLimit{limit: memory / 8, modest: 2 << 20}, medium: make(chan struct{}, 32*slots),
		large: make(chan struct{}, slots)}
}

// enter counts the bytes of a write that waits. If they are too many, it returns the error that etcd gives when it is
// overloaded.
func (q *writeQueue) enter(c client, d *requestCost) (leave func(), err error) {
	// A write of any size passes if it is alone.
	bytes := min(c.costs(d.bytes), q.bytes.limit)
	if !q.bytes.take(c, bytes) {
		return nil, rpctypes.ErrGRPCRequestTooManyRequests
	}
	return func() { q.bytes.give(c, bytes) }, nil
}

// await waits until a slot is free for a write.
func (q *writeQueue) await(ctx context.Context, c client, d *requestCost) (done func(), err error) {
	slots := q.medium
	if d.bytes >= largeWrite {
		slots = q.large
	}
	leave, err := q.enter(c, d)
	if err != nil || d.queues { // a candidate may wait for hours, so it takes no slot
		return leave, err
	}
	select {
	case slots <- struct{}{}:
		return func() {
			<-slots
			leave()
		}, nil
	case <-ctx.Done():
		leave()
		return nil, contextError(ctx)
	}
}
