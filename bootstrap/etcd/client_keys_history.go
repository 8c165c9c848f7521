package etcd

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// ErrCompacted reports a read at a revision that a compaction has removed.
var ErrCompacted = rpctypes.ErrCompacted

// ErrNoSpace reports a write that the alarm NOSPACE has refused.
var ErrNoSpace = rpctypes.ErrNoSpace

// History returns the oldest revision that can still be read, and the present one. etcd tells the oldest only by
// refusing older ones, so it is found by bisection.
func (c *Client) History(ctx context.Context) (oldest, present int64, err error) {
	if present, err = c.Revision(ctx); err != nil {
		return 0, 0, err
	}
	oldest = 1
	for readable := present; oldest < readable; {
		middle := oldest + (readable-oldest)/2
		_, err := c.page(ctx, &pb.RangeRequest{Key: []byte("revision"), CountOnly: true, Limit: 1, Revision: middle})
		switch {
		case errors.Is(err, ErrCompacted):
			oldest = middle + 1
		case err != nil:
			return 0, 0, fmt.Errorf("cannot find the oldest revision: %w", err)
		default:
			readable = middle
		}
	}
	return oldest, present, nil
}

func (c *Client) lease(ctx context.Context, id clientv3.LeaseID) (*clientv3.LeaseTimeToLiveResponse, error) {
	return retried(ctx, c, c.timeout, func(ctx context.Context) (*clientv3.LeaseTimeToLiveResponse, error) {
		return c.c.TimeToLive(ctx, id)
	})
}

// LeaseLives reports whether the cluster has a lease.
func (c *Client) LeaseLives(ctx context.Context, id int64) (bool, error) {
	r, err := c.lease(ctx, clientv3.LeaseID(id))
	if err != nil {
		return false, fmt.Errorf("cannot look up lease %x: %w", id, err)
	}
	return r.GrantedTTL > 0, nil
}
