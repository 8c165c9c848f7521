package monitor

import (
	"context"
	"time"
)

// pollLock is how often the rollout lock is read while no rollout is known. A board may take the lock and die before
// its gossip metadata has spread.
const pollLock = time.Minute

// RolloutLock is a reading of the rollout lock. The zero value is unknown.
type RolloutLock struct {
	Holder uint32 // 0: the lock is free
	At     time.Time
}

// RolloutLock returns the last reading.
func (c *Cluster) RolloutLock() RolloutLock {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lock
}

// WatchRolloutLock has the lock read in every poll, or only now and then.
func (c *Cluster) WatchRolloutLock(often bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if often && !c.watchesLock {
		c.Refresh.Send()
	}
	c.watchesLock = often
}

// RecordRolloutLock publishes a reading, unless a newer one is known.
func (c *Cluster) RecordRolloutLock(l RolloutLock) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !l.At.After(c.lock.At) {
		return
	}
	if l.Holder != c.lock.Holder || c.lock.At.IsZero() || c.watchesLock && l.At.Sub(c.lock.At) > 2*pollStandby {
		c.Changed.Send()
	}
	c.lock = l
}

// readRolloutLock follows a poll that found a quorum.
func (c *Cluster) readRolloutLock(ctx context.Context, t Target) {
	c.mu.Lock()
	due := c.watchesLock || time.Since(c.lock.At) >= pollLock
	c.mu.Unlock()
	if !due {
		return
	}
	if t.Local == "" {
		c.readDatabase(ctx) // first, so that no change begins without it
	}
	ctx, cancel := context.WithTimeout(ctx, revisionTimeout)
	defer cancel()
	asked := time.Now()
	if holder, err := c.client.RolloutHolder(ctx); err == nil {
		c.RecordRolloutLock(RolloutLock{Holder: holder, At: asked})
	}
}
