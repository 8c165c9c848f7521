package etcd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Flag is something that the boards of a cluster tell each other of a member, by a lease. It needs no key in the users'
// keyspace, works with any etcd 3, and ends by itself.
type Flag int64

// The flags while a cluster is adopted whose members must all change at the same time.
const (
	FlagReady Flag = 0x6d75737465720100 // its board is ready
	FlagGoing Flag = 0x6d75737465720200 // its board has seen that all are
)

func (f Flag) of(member string) (clientv3.LeaseID, error) {
	id, err := numberOf(member)
	return clientv3.LeaseID((id ^ uint64(f)) &^ (1 << 63)), err
}

// SetFlag sets a flag for some whole seconds, unless it is set already.
func (c *Client) SetFlag(ctx context.Context, f Flag, member string, life time.Duration) error {
	id, err := f.of(member)
	if err == nil {
		err = c.newLease(ctx, id, life)
	}
	if err != nil && !errors.Is(err, rpctypes.ErrLeaseExist) {
		return fmt.Errorf("flag member %s: %w", member, err)
	}
	return nil
}

// HasFlag reports whether a flag is set.
func (c *Client) HasFlag(ctx context.Context, f Flag, member string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	id, err := f.of(member)
	if err != nil {
		return false, err
	}
	lease, err := c.c.TimeToLive(ctx, id)
	if err != nil {
		return false, fmt.Errorf("look for a flag of member %s: %w", member, err)
	}
	return lease.TTL > 0, nil
}
