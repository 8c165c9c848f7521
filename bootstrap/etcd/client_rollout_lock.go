package etcd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// rolloutLease is the rollout lock. Its time to live is rolloutTTL plus the number of its holder, and so stays below
// etcd's limit of 9,000,000,000 s.
const (
	rolloutLease clientv3.LeaseID = 0x6d75737465720002
	rolloutTTL   int64            = 4_000_000_000
)

// RolloutHolder returns the number of the board that holds the rollout lock; 0 if it is free.
func (c *Client) RolloutHolder(ctx context.Context) (uint32, error) {
	lease, err := c.lease(ctx, rolloutLease)
	switch {
	case err != nil:
		return 0, fmt.Errorf("cannot read the rollout lock: %w", err)
	case lease.GrantedTTL == 0:
		return 0, nil
	case lease.GrantedTTL <= rolloutTTL || lease.GrantedTTL > rolloutTTL+math.MaxUint32:
		return math.MaxUint32, nil // a client has granted a lease with this ID
	}
	return uint32(lease.GrantedTTL - rolloutTTL), nil
}

// TakeRolloutLock takes the rollout lock for the board with this number, and returns who holds it then. After an error
// that board may hold it.
func (c *Client) TakeRolloutLock(ctx context.Context, board uint32) (holder uint32, err error) {
	err = c.newLease(ctx, rolloutLease, time.Duration(rolloutTTL+int64(board))*time.Second)
	switch {
	case errors.Is(err, rpctypes.ErrLeaseExist):
		return c.RolloutHolder(ctx)
	case err != nil:
		return 0, fmt.Errorf("cannot take the rollout lock: %w", err)
	}
	return board, nil
}

// ReleaseRolloutLock frees the rollout lock if the board with this number holds it, and returns who holds it then.
func (c *Client) ReleaseRolloutLock(ctx context.Context, board uint32) (holder uint32, err error) {
	if holder, err = c.RolloutHolder(ctx); err != nil || holder != board {
		return holder, err
	}
	_, err = c.revoke(ctx, rolloutLease)
	return 0, err
}
