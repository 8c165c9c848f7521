package etcd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Flag is a signal about one member that boards exchange through an etcd lease. A lease needs no key in the users'
// keyspace, works with any etcd 3, and expires by itself.
type Flag int64

// The two phases of the barrier for adopting all members of a cluster at once.
const (
	FlagReady Flag = 0x6d75737465720100 // the member's board is ready
	FlagGoing Flag = 0x6d75737465720200 // the member's board has seen FlagReady of all members
)

func (f Flag) of(member string) (clientv3.LeaseID, error) {
	id, err := parseID(member)
	return clientv3.LeaseID((id ^ uint64(f)) &^ (1 << 63)), err
}

// SetFlag sets a flag that expires after life, in whole seconds. A flag that is already set is not renewed.
func (c *Client) SetFlag(ctx context.Context, f Flag, member string, life time.Duration) error {
	id, err := f.of(member)
	if err == nil {
		err = c.newLease(ctx, id, life)
	}
	if err != nil && !errors.Is(err, rpctypes.ErrLeaseExist) {
		return fmt.Errorf("cannot signal to the other boards that member %s is ready for adoption: %w", member, err)
	}
	return nil
}

// HasFlag reports whether a flag is set.
func (c *Client) HasFlag(ctx context.Context, f Flag, member string) (bool, error) {
	id, err := f.of(member)
	if err != nil {
		return false, err
	}
	lease, err := c.lease(ctx, id)
	if err != nil {
		return false, fmt.Errorf("cannot check whether member %s is ready for adoption: %w", member, err)
	}
	return lease.TTL > 0, nil
}
