package etcd

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/bootstrap"
	"muster/internal/problem"
)

// lockLease is the restart lock: a lease with a fixed ID, which etcd grants to only one caller (etcd v3.7.5
// server/lease/lessor.go, ErrLeaseExists). A lease needs no key in the users' keyspace and expires by itself. The IDs
// that etcd picks collide with this one as rarely as with each other.
const lockLease clientv3.LeaseID = 0x6d75737465720001

// RestartLockTTL is how long a board owns a lock that it does not release: the restart of a slow board, and 1.5 times
// the longest election timeout that a profile allows. By then a board that has not returned counts as missing, which
// blocks further restarts.
const RestartLockTTL = 75 * time.Second

// lockMargin is how much longer the lock lives than the holder's lease. It exceeds the time for which that lease's
// grant can be in flight after the lock's, and the lock's revocation after that lease's. A request times out after 3 s.
const lockMargin = 15 * time.Second

// ownerLeaseOf returns the ID of the holder's lease, a second lease that names the member as the lock's holder. It is
// granted after the lock and revoked before it. One leader's clock counts both down, and a new leader resets both to
// their full TTL (server/lease/lessor.go, Promote). So the member holds the lock while this lease lives, regardless of
// its board's clock and across reboots.
func ownerLeaseOf(member string) (clientv3.LeaseID, error) {
	id, err := parseID(member)
	if err != nil {
		return 0, fmt.Errorf("cannot use the restart lock of %w", err)
	}
	return clientv3.LeaseID(id &^ (1 << 63)), nil
}

// TakeRestartLock takes the restart lock, which lets one voter at a time go down. The member holds the lock for at
// least left, counted from before the call: hold for a new lock, less for one that it already held.
//
// hold is in whole seconds and must be at least 1.5 election timeouts. etcd extends a shorter TTL
// (server/etcdserver/server.go, minTTL), and the holder's lease would then live as long as the lock.
//
// The error is [bootstrap.ErrRestartLockTaken] while another board holds the lock or this board's earlier lock is about
// to expire, and [bootstrap.ErrNoRestartLock] while an etcd alarm blocks all writes. After any other error the member
// may hold the lock.
func (c *Client) TakeRestartLock(ctx context.Context, member string, hold time.Duration) (left time.Duration, err error) {
	holderLease, err := ownerLeaseOf(member)
	if err != nil {
		return 0, err
	}
	// Read first: even a refused grant is written to the raft log.
	lock, left, err := c.leaseTTLs(ctx, holderLease)
	switch {
	case err != nil:
		return 0, err
	case owns(lock, left):
		return left, nil
	case lock > 0:
		return 0, bootstrap.ErrRestartLockTaken
	}
	// Grant the lock first. A lock without a holder's lease has no owner and expires, whereas a holder's lease without
	// its lock could release a lock that another board has taken since.
	if err := c.grant(ctx, lockLease, hold+lockMargin); err != nil {
		return 0, err
	}
	if left > 0 {
		// The holder's lease is left over from an earlier lock.
		if _, err := c.revoke(ctx, holderLease); err != nil {
			return 0, err
		}
	}
	if err := c.grant(ctx, holderLease, hold); err != nil {
		return 0, fmt.Errorf("cannot mark member %s as holder of the restart lock: %w", member, err)
	}
	return hold, nil
}

// ReleaseRestartLock releases the restart lock if the member holds it. Otherwise it does nothing, and had is false. It
// returns [bootstrap.ErrRestartLockTaken] if the member has a holder's lease that does not match the lock, for example
// after an election between the two reads; the caller then retries.
func (c *Client) ReleaseRestartLock(ctx context.Context, member string) (had bool, err error) {
	holderLease, err := ownerLeaseOf(member)
	if err != nil {
		return false, err
	}
	lock, left, err := c.leaseTTLs(ctx, holderLease)
	switch {
	case err != nil || left <= 0:
		return false, err
	case !owns(lock, left):
		return false, bootstrap.ErrRestartLockTaken
	}
	return c.revokeLock(ctx, holderLease)
}

// revokeLock revokes the holder's lease, and then the lock if that lease still existed. Only that revocation proves
// ownership, because an earlier read may be stale.
func (c *Client) revokeLock(ctx context.Context, holderLease clientv3.LeaseID) (had bool, err error) {
	if had, err = c.revoke(ctx, holderLease); err != nil || !had {
		return false, err
	}
	_, err = c.revoke(ctx, lockLease)
	return true, err
}

// owns reports whether a holder's lease belongs to this lock, judging by their remaining TTLs: that lease is granted
// shortly after the lock. A leftover lease, which outlives its lock if a leader applies it late, is much older than
// another board's lock. The limit is twice the margin because a new leader adds its election timeout to a lock from the
// previous term.
func owns(lock, holderTTL time.Duration) bool {
	return holderTTL > 0 && lock >= holderTTL && lock-holderTTL <= 2*lockMargin
}

// leaseTTLs returns the remaining TTLs of the lock and of a holder's lease, rounded down to whole seconds; not positive
// for a lease that does not exist. The leader answers from its applied state.
func (c *Client) leaseTTLs(ctx context.Context, holderLease clientv3.LeaseID) (lock, left time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	// Read the holder's lease first: in the other order a slow answer would widen the gap between the two TTLs.
	for _, l := range []struct {
		id   clientv3.LeaseID
		left *time.Duration
	}{{holderLease, &left}, {lockLease, &lock}} {
		lease, err := c.c.TimeToLive(ctx, l.id)
		if err != nil {
			return 0, 0, fmt.Errorf("cannot read the restart lock: %w", err)
		}
		*l.left = time.Duration(lease.TTL) * time.Second
	}
	return lock, left, nil
}

func (c *Client) grant(ctx context.Context, id clientv3.LeaseID, ttl time.Duration) error {
	return lockError(c.newLease(ctx, id, ttl), "take the restart lock")
}

// newLease grants a lease unless one with this ID exists. It never retries, because a retry would collide with its own
// first attempt.
func (c *Client) newLease(ctx context.Context, id clientv3.LeaseID, ttl time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	_, err := pb.NewLeaseClient(c.c.ActiveConnection()).LeaseGrant(ctx,
		&pb.LeaseGrantRequest{TTL: int64(ttl / time.Second), ID: int64(id)})
	return rpctypes.Error(err)
}

// revoke revokes a lease and reports whether it existed. Unlike etcd's client it never retries, because by then the ID
// may belong to another board's lease.
func (c *Client) revoke(ctx context.Context, id clientv3.LeaseID) (was bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	_, err = pb.NewLeaseClient(c.c.ActiveConnection()).LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: int64(id)})
	if errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseNotFound) {
		return false, nil
	}
	return err == nil, lockError(err, "release a lock")
}

// lockError translates etcd's refusal of a lease request.
func lockError(err error, what string) error {
	switch err = rpctypes.Error(err); {
	case errors.Is(err, rpctypes.ErrLeaseExist):
		return bootstrap.ErrRestartLockTaken
	case errors.Is(err, rpctypes.ErrNoSpace):
		return fmt.Errorf("%w while the database exceeds its quota", bootstrap.ErrNoRestartLock)
	case errors.Is(err, rpctypes.ErrCorrupt):
		return fmt.Errorf("%w because its members have inconsistent data: %s", bootstrap.ErrNoRestartLock,
			problem.AlarmNamesMember.Remedy())
	case err != nil:
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}
