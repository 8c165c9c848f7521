package admission

import (
	"context"
	"sync"
	"time"
)

// A leader that waits for its disk confirms its leadership before it renews a lease, so the renewal queues behind all
// writes under way (etcd v3.7.5 server/etcdserver/server.go, ensureLeadership). Large writes that follow each other on
// a slow card make that queue longer than a lock lasts.
const (
	// slowWrite is the time from which a large write shows that the disks are behind.
	slowWrite    = 500 * time.Millisecond
	longestPause = 3 * time.Second
)

// writeDelay lets the disks catch up between a member's large writes.
type writeDelay struct {
	mu   sync.Mutex
	ends time.Time
}

// around makes a large write once the pause is over. If that write is slow, later ones wait for as long as it took.
func (p *writeDelay) around(ctx context.Context, write func() error) error {
	if wait := p.left(ctx); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return contextError(ctx)
		}
	}
	began := time.Now()
	if err := write(); err != nil {
		return err // it may have waited for a leader, which says nothing about the disks
	}
	if took := time.Since(began); took >= slowWrite {
		p.extend(time.Now().Add(min(took, longestPause)))
	}
	return nil
}

// left returns how long a write waits. It keeps most of its time, or a write that is stored would report a timeout.
func (p *writeDelay) left(ctx context.Context) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(p.ends), time.Until(deadline)/4)
	}
	return time.Until(p.ends)
}

func (p *writeDelay) extend(to time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if to.After(p.ends) {
		p.ends = to
	}
}
