package etcd

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Entry is a key of an application that Muster looks after.
type Entry struct {
	Value    string
	Version  int64 // counts the writes since the key was created
	Revision int64 // of its last change
	Lease    int64
}

// ReadPrefixes reads a few small keys as of one moment, which a quorum confirms. It also returns the cluster's ID.
func (c *Client) ReadPrefixes(ctx context.Context, prefixes ...string) (cluster uint64, _ map[string]Entry, _ error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var reads []clientv3.Op
	for _, prefix := range prefixes {
		reads = append(reads, clientv3.OpGet(prefix, clientv3.WithPrefix()))
	}
	r, err := c.c.Txn(ctx).Then(reads...).Commit()
	if err != nil {
		return 0, nil, fmt.Errorf("cannot read keys: %w", err)
	}
	entries := map[string]Entry{}
	for _, response := range r.Responses {
		for _, kv := range response.GetResponseRange().GetKvs() {
			entries[string(kv.Key)] = Entry{string(kv.Value), kv.Version, kv.ModRevision, kv.Lease}
		}
	}
	return r.Header.GetClusterId(), entries, nil
}

// CommitIf makes the writes in one transaction, if each key of seen still has that revision. It ignores their own
// conditions.
func (c *Client) CommitIf(ctx context.Context, seen map[string]int64, writes ...Write) (done bool, err error) {
	txn := txnOf(writes, false)
	txn.Compare = nil
	for key, revision := range seen {
		txn.Compare = append(txn.Compare, txnOf([]Write{{Key: []byte(key), Seen: revision}}, false).Compare...)
	}
	revision, err := c.commit(ctx, txn, writes)
	if err != nil {
		return false, commitError(err, sizeOf(writes))
	}
	return revision != 0, nil
}

// Overwrite gives a key another value if it exists.
func (c *Client) Overwrite(ctx context.Context, key, value string) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout+heldWrite)
	defer cancel()
	_, err := c.c.Txn(ctx).If(clientv3.Compare(clientv3.Version(key), ">", 0)).Then(clientv3.OpPut(key, value)).Commit()
	if err != nil {
		return commitError(err, len(value))
	}
	return nil
}

// GrantLease returns the ID of a new lease.
func (c *Client) GrantLease(ctx context.Context, ttl time.Duration) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	lease, err := c.c.Grant(ctx, int64(ttl/time.Second))
	if err != nil {
		return 0, fmt.Errorf("cannot get a lease: %w", err)
	}
	return int64(lease.ID), nil
}

// RenewLease starts a lease's time again.
func (c *Client) RenewLease(ctx context.Context, id int64) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if _, err := c.c.KeepAliveOnce(ctx, clientv3.LeaseID(id)); err != nil {
		return fmt.Errorf("cannot renew lease %x: %w", id, err)
	}
	return nil
}
