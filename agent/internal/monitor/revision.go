package monitor

import (
	"context"
	"time"

	"muster/bootstrap"
)

// revisionTimeout is short, so that reading the revision never delays the next poll much.
const revisionTimeout = time.Second

// Revision is a revision that a cluster had reached by a time. The zero value is unknown.
type Revision struct {
	Cluster string
	Number  int64
	At      time.Time // after the answer arrived
}

// Revision returns the last revision that was read.
func (c *Cluster) Revision() Revision {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seen
}

// Expect takes note of a revision that another board has read. Every read that begins later must reach it.
func (c *Cluster) Expect(seen bootstrap.RevisionRead) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if seen.Revision > c.reached[seen.Cluster] {
		c.reached[seen.Cluster] = seen.Revision
	}
}

// Rewind returns the last fall of the revision that a read has shown.
func (c *Cluster) Rewind() bootstrap.Rewind {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rewind
}

// readRevision follows a poll that found a quorum, and reports success. The local member may lag, so its revision is
// only taken as a sign that nothing has changed; that spares an idle voter the read through the quorum.
func (c *Cluster) readRevision(ctx context.Context, t Target, r Reading) bool {
	c.mu.Lock()
	last, expected := c.seen, bootstrap.RevisionRead{Revision: c.reached[t.Cluster], Cluster: t.Cluster}
	c.mu.Unlock()
	seen := bootstrap.RevisionRead{Revision: last.Number, Cluster: last.Cluster}
	if r.LocalAt.IsZero() || seen != expected || seen.Revision != r.Local.Revision {
		ctx, cancel := context.WithTimeout(ctx, revisionTimeout)
		defer cancel()
		var err error
		if seen, err = c.client.ReadRevision(ctx); err != nil || seen.Cluster != t.Cluster {
			return false
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen = Revision{Cluster: seen.Cluster, Number: seen.Revision, At: time.Now()}
	if c.reached[t.Cluster] == expected.Revision { // else Expect has brought news for the next read
		c.reached[t.Cluster] = seen.Revision
	}
	if fell := expected.Then(seen); fell != (bootstrap.Rewind{}) {
		c.rewind = fell
		c.Changed.Send()
	}
	return true
}

// followRevision reads the revision more often than the member list while clients write. A board without a member may
// outlive a power cut of all voters, and its last reading is then the only evidence of writes that their cards forgot.
// It returns at the time of the next poll, or earlier if a read fails or a refresh is due.
func (c *Cluster) followRevision(ctx context.Context, t Target, until time.Time) {
	for t.Follows > 0 && time.Until(until) > t.Follows {
		select {
		case <-ctx.Done():
			return
		case <-c.Refresh:
			c.Refresh.Send()
			return
		case <-time.After(t.Follows):
		}
		if !c.readRevision(ctx, t, Reading{}) {
			return
		}
	}
}
