package monitor

import (
	"context"

	"muster/bootstrap"
)

// Database returns another member's database, as a board without a running member last read it; zero: unknown. It is
// read as often as the rollout lock.
func (c *Cluster) Database() bootstrap.Database {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.database
}

// readDatabase asks the connected members one at a time, until one answers.
func (c *Cluster) readDatabase(ctx context.Context) {
	c.mu.Lock()
	t := c.dialed
	c.mu.Unlock()
	for _, endpoint := range t.Endpoints {
		ctx, cancel := context.WithTimeout(ctx, revisionTimeout)
		s, err := c.client.Status(ctx, endpoint)
		cancel()
		if err == nil && s.ClusterID == t.Cluster && !s.Learner {
			c.mu.Lock()
			c.database, _ = s.Database()
			c.mu.Unlock()
			return
		}
	}
}
