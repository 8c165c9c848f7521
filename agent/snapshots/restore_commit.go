package snapshots

import (
	"context"
	"errors"
	"slices"

	"muster/bootstrap/etcd"
)

// mostPending is how many transactions a restore has under way, so that the members work while it prepares the next
// one. Together they have no more than mostBytes. Other clients therefore never wait behind more than one large
// transaction's worth of data.
const mostPending = 4

// transaction is one batch of the plan.
type transaction struct {
	writes  []etcd.Write
	planned int // the writes of the batch, including those that are left out
	bytes   int

	answered chan struct{} // closed once the first attempt has set the following
	revision int64
	err      error
}

// send begins the first attempt at some writes.
func (x *restorer) send(ctx context.Context, writes []etcd.Write) *transaction {
	t := &transaction{writes: writes, answered: make(chan struct{})}
	go func() {
		defer close(t.answered)
		if len(writes) > 0 {
			t.revision, t.err = x.now.Commit(ctx, writes)
		}
	}()
	return t
}

// mustWait reports whether the oldest pending transaction must end before a batch is sent.
func mustWait(pending []*transaction, batch []etcd.Write) bool {
	if len(pending) == 0 {
		return false
	}
	bytes := batchBytes(batch...)
	for _, t := range pending {
		bytes += t.bytes
	}
	// A put must not overtake the deletions that make room for it.
	afterDeletions := !batch[0].Delete && slices.ContainsFunc(pending, func(t *transaction) bool {
		return len(t.writes) > 0 && t.writes[0].Delete
	})
	return len(pending) == mostPending || bytes > mostBytes || afterDeletions
}

// writePlan makes the writes of the plan. Only first attempts overlap. Transactions are completed and recorded in the
// plan's order, so that a resumption can begin at the first one that may be missing.
func (x *restorer) writePlan(ctx context.Context) error {
	var pending []*transaction
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		for _, t := range pending {
			<-t.answered
		}
	}()
	completeOldest := func() error {
		t := pending[0]
		if err := x.complete(ctx, t); err != nil {
			return err
		}
		pending = slices.Delete(pending, 0, 1)
		x.plan.advance(t.planned)
		return nil
	}
	leases := map[int64]bool{} // whether the cluster has them by now
	for batch, err := range x.plan.batches() {
		for err == nil && mustWait(pending, batch) {
			err = completeOldest()
		}
		if err != nil {
			return err
		}
		if err := x.breakSeal(ctx, batch); err != nil {
			return err
		}
		writes, err := x.withLeases(ctx, batch, leases)
		if err != nil {
			return err
		}
		t := x.send(ctx, writes)
		t.planned, t.bytes = len(batch), batchBytes(batch...)
		pending = append(pending, t)
	}
	for len(pending) > 0 {
		if err := completeOldest(); err != nil {
			return err
		}
	}
	return nil
}

// withLeases gives the cluster the leases of a batch, and returns the writes whose leases it then has.
func (x *restorer) withLeases(ctx context.Context, batch []etcd.Write, leases map[int64]bool) ([]etcd.Write, error) {
	writes := make([]etcd.Write, 0, len(batch))
	for _, w := range batch {
		if _, asked := leases[w.Lease]; w.Lease != 0 && !asked {
			if err := x.retryWrite(ctx, func() (err error) {
				leases[w.Lease], err = x.copyLease(ctx, w.Lease)
				return err
			}); err != nil {
				return nil, err
			}
		}
		if w.Lease == 0 || leases[w.Lease] {
			writes = append(writes, w)
		} else {
			x.expire(w)
		}
	}
	return writes, nil
}

// retryWrite repeats a write until the cluster has answered, and has had room for it.
func (x *restorer) retryWrite(ctx context.Context, write func() error) error {
	return x.withRoom(ctx, func() error {
		repeated := false
		return x.now.Retry(ctx, func() error {
			if repeated {
				x.unsure = max(x.unsure, x.plan.made+1)
			}
			repeated = true
			return write()
		})
	})
}

// commit makes those of the writes whose keys no client has changed.
func (x *restorer) commit(ctx context.Context, writes []etcd.Write) error {
	return x.complete(ctx, x.send(ctx, writes))
}

// complete is commit for a transaction that has been sent.
func (x *restorer) complete(ctx context.Context, t *transaction) error {
	<-t.answered
	writes, first := t.writes, true
	if len(writes) == 0 {
		return nil
	}
	err := x.retryWrite(ctx, func() error {
		if !first {
			t.revision, t.err = x.now.Commit(ctx, writes)
		}
		first = false
		return t.err
	})
	switch ended := errors.Is(err, etcd.ErrLeaseEnded); { // a short lease can run out while the restore waits
	case err != nil && !ended:
		return err
	case t.revision != 0:
		at, _ := slices.BinarySearch(x.commits, t.revision)
		x.commits = slices.Insert(x.commits, at, t.revision)
		return nil
	case len(writes) == 1 && ended:
		x.expire(writes[0])
		return nil
	case len(writes) == 1:
		if x.plan.made < x.unsure {
			if made, err := x.now.Holds(ctx, writes[0]); made || err != nil {
				return err
			}
		}
		x.done.Left++
		return nil
	}
	if err := x.commit(ctx, writes[:len(writes)/2]); err != nil {
		return err
	}
	return x.commit(ctx, writes[len(writes)/2:])
}
