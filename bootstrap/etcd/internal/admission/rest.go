package admission

import (
	"context"
	"sync"
	"time"
)

// A leader that waits for its disk confirms its leadership before it renews a lease, so the renewal queues behind all
// writes under way (etcd v3.7.3 server/etcdserver/server.go, ensureLeadership). Large writes that follow each other on
// a slow card make that queue longer than a lock lasts.
const (
	// slowWrite is the time from which a large write shows that the disks are behind.
	slowWrite   = 500 * time.Millisecond
	longestRest = 3 * time.Second
)

// rest lets the disks catch up between a member's large writes.
type rest struct {
	mu   sync.Mutex
	ends time.Time
}

// around makes a large write once the rest is over. If that write is slow, later ones wait for as long as it took.
func (r *rest) around(ctx context.Context, write func() error) error {
	if wait := r.left(ctx); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return endOf(ctx)
		}
	}
	began := time.Now()
	if err := write(); err != nil {
		return err // it may have waited for a leader, which says nothing about the disks
	}
	if took := time.Since(began); took >= slowWrite {
		r.extend(time.Now().Add(min(took, longestRest)))
	}
	return nil
}

// left returns how long a write rests. It keeps most of its time, or a write that is stored would report a timeout.
func (r *rest) left(ctx context.Context) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(r.ends), time.Until(deadline)/4)
	}
	return time.Until(r.ends)
}

func (r *rest) extend(to time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if to.After(r.ends) {
		r.ends = to
	}
}
