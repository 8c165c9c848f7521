package etcd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Key is a key as of one revision.
type Key struct {
	Name, Value []byte
	Created     int64 // the revision at which it was created
	Changed     int64 // the revision of its last change
	Lease       int64 // with which it ends; 0: none
}

func keyOf(kv *mvccpb.KeyValue) Key {
	return Key{Name: kv.Key, Value: kv.Value, Created: kv.CreateRevision, Changed: kv.ModRevision, Lease: kv.Lease}
}

// Keys reads all keys that begin with a prefix, in the order of their bytes, as of a revision. 0 stands for the present
// one, which a quorum tells. It ends with the first error, such as a compaction of that revision.
func (c *Client) Keys(ctx context.Context, prefix string, revision int64) iter.Seq2[Key, error] {
	return c.keys(ctx, prefix, revision, false)
}

// LiveKeys is Keys for a cluster that clients may compact. If the revision is compacted, the remaining keys are read as
// of the present one.
func (c *Client) LiveKeys(ctx context.Context, prefix string, revision int64) iter.Seq2[Key, error] {
	return c.keys(ctx, prefix, revision, true)
}

func (c *Client) keys(ctx context.Context, prefix string, revision int64, live bool) iter.Seq2[Key, error] {
	return func(yield func(Key, error) bool) {
		for pages := newPager(prefix, revision); ; {
			next := pages.next
			r, err := c.page(ctx, next)
			switch {
			case live && next.Revision != 0 && errors.Is(err, rpctypes.ErrCompacted):
				next.Revision = 0
				continue
			case next.Limit > 1 && status.Code(err) == codes.ResourceExhausted:
				next.Limit = max(next.Limit/pageStep, 1)
				continue
			case err != nil:
				yield(Key{}, fmt.Errorf("cannot read keys: %w", err))
				return
			}
			for _, kv := range r.Kvs {
				if !yield(keyOf(kv), nil) {
					return
				}
			}
			if !pages.advance(r) {
				return
			}
		}
	}
}

// page uses gRPC directly, because etcd's client has no limit on the size of one answer.
func (c *Client) page(ctx context.Context, which *pb.RangeRequest) (*pb.RangeResponse, error) {
	limit, timeout := pageLimit, c.timeout
	if which.Limit == 1 {
		limit, timeout = math.MaxInt32, timeout+time.Minute // one key is read whatever its size
	}
	return retried(ctx, c, timeout, func(ctx context.Context) (*pb.RangeResponse, error) {
		r, err := clientv3.RetryKVClient(c.c).Range(ctx, which, grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(limit))
		return r, clientv3.ContextError(ctx, err)
	})
}

// Write changes one key, unless somebody else has changed it since it was read.
type Write struct {
	Key    []byte
	Value  []byte
	Lease  int64 // with which it is to end; 0: none
	Delete bool
	Seen   int64 // the revision of its last change when it was read; 0: there was no such key
}

// slowestWrite is how many bytes a second a poor link or card takes. etcd.max_request_size allows values that need
// longer than a usual request.
const slowestWrite = 128 << 10

// minRequestLimit is the least etcd.max_request_size.
const minRequestLimit = 1 << 20

// Commit makes all changes in one transaction. done is false, and nothing is changed, if one of the keys is not as it
// was seen. By default etcd takes 128 changes at once, and 1.5 MB (v3.7.5 server/embed/config.go).
func (c *Client) Commit(ctx context.Context, writes []Write) (done bool, err error) {
	size := 0
	for _, w := range writes {
		size += len(w.Key) + len(w.Value)
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout+heldWrite+time.Duration(size/slowestWrite)*time.Second)
	defer cancel()
	asSeen, changes := make([]clientv3.Cmp, len(writes)), make([]clientv3.Op, len(writes))
	for i, w := range writes {
		key := string(w.Key)
		asSeen[i] = clientv3.Compare(clientv3.ModRevision(key), "=", w.Seen)
		if changes[i] = clientv3.OpDelete(key); !w.Delete {
			changes[i] = clientv3.OpPut(key, string(w.Value), clientv3.WithLease(clientv3.LeaseID(w.Lease)))
		}
	}
	r, err := c.c.Txn(ctx).If(asSeen...).Then(changes...).Commit()
	switch {
	case size > minRequestLimit && status.Code(err) == codes.ResourceExhausted:
		// gRPC's answer to a message that is too large
		return false, fmt.Errorf("cannot write %d bytes, which may exceed etcd.max_request_size: %w", size, err)
	case err != nil:
		return false, fmt.Errorf("cannot write keys: %w", roomError(refusal(err)))
	}
	return r.Succeeded, nil
}

// Holds reports whether a key is as the write would leave it.
func (c *Client) Holds(ctx context.Context, w Write) (bool, error) {
	r, err := c.page(ctx, &pb.RangeRequest{Key: w.Key, Limit: 1})
	switch {
	case err != nil:
		return false, fmt.Errorf("cannot read a key: %w", err)
	case len(r.Kvs) == 0:
		return w.Delete, nil
	}
	return !w.Delete && bytes.Equal(r.Kvs[0].Value, w.Value) && r.Kvs[0].Lease == w.Lease, nil
}

// CopyLease gives the cluster a lease of another one, with the ID and the whole time that it has there. One that has
// this ID already stays as it is.
func (c *Client) CopyLease(ctx context.Context, from *Client, id int64) error {
	ttl, err := from.LeaseTime(ctx, id)
	if err != nil {
		return err
	}
	return c.EnsureLease(ctx, id, ttl)
}

// LeaseTime returns the whole time of a lease; 0 if it has ended.
func (c *Client) LeaseTime(ctx context.Context, id int64) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	lease, err := c.c.TimeToLive(ctx, clientv3.LeaseID(id))
	if err != nil {
		return 0, fmt.Errorf("cannot look up lease %x: %w", id, err)
	}
	return time.Duration(lease.GrantedTTL) * time.Second, nil
}

// EnsureLease grants a lease with this ID, unless the cluster has it.
func (c *Client) EnsureLease(ctx context.Context, id int64, ttl time.Duration) error {
	lease := clientv3.LeaseID(id)
	for {
		here, err := c.lease(ctx, lease)
		if err == nil && here.TTL <= 0 {
			err = c.newLease(ctx, lease, ttl)
		}
		if err == nil {
			return nil
		}
		if !errors.Is(err, rpctypes.ErrLeaseExist) {
			return fmt.Errorf("cannot renew lease %x: %w", id, roomError(err))
		}
		// The lease is in its last second, and would take the restored keys with it. Soon it has ended or is renewed.
		select {
		case <-ctx.Done():
			return fmt.Errorf("cannot renew lease %x: %w", id, ctx.Err())
		case <-time.After(retryPause):
		}
	}
}
