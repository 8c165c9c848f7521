package monitor

import (
	"context"
	"time"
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

// readRevision follows a poll that found a quorum. The local member may lag, so its revision is only taken as a sign
// that nothing has changed; that spares an idle voter the read through the quorum.
func (c *Cluster) readRevision(ctx context.Context, t Target, r Reading) {
	seen := c.Revision()
	if r.LocalAt.IsZero() || seen.Cluster != t.Cluster || seen.Number != r.Local.Revision {
		ctx, cancel := context.WithTimeout(ctx, revisionTimeout)
		defer cancel()
		number, err := c.client.Revision(ctx)
		if err != nil {
			return
		}
		seen = Revision{Cluster: t.Cluster, Number: number}
	}
	seen.At = time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seen = seen
}
