package etcd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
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
	return c.keys(ctx, keyScan{prefix: prefix, revision: revision})
}

// LiveKeys is Keys for a cluster that clients may compact. If the revision is compacted, the remaining keys are read as
// of the present one.
func (c *Client) LiveKeys(ctx context.Context, prefix string, revision int64) iter.Seq2[Key, error] {
	return c.keys(ctx, keyScan{prefix: prefix, revision: revision, live: true})
}

// LiveNames is LiveKeys without values and leases. A member answers it from its index, without reading its database.
func (c *Client) LiveNames(ctx context.Context, prefix string, revision int64) iter.Seq2[Key, error] {
	return c.keys(ctx, keyScan{prefix: prefix, revision: revision, live: true, namesOnly: true})
}

// keyScan says which keys to read.
type keyScan struct {
	prefix          string
	revision        int64
	live, namesOnly bool
}

// keys reads one page ahead, so that the member and the caller work at the same time.
func (c *Client) keys(ctx context.Context, scan keyScan) iter.Seq2[Key, error] {
	return func(yield func(Key, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		pages := make(chan []*mvccpb.KeyValue)
		var err error
		go func() {
			defer close(pages)
			err = c.readPages(ctx, scan, pages)
		}()
		defer func() {
			cancel()
			for range pages { // until the reader has ended
			}
		}()
		for page := range pages {
			for _, kv := range page {
				if !yield(keyOf(kv), nil) {
					return
				}
			}
		}
		if err != nil {
			yield(Key{}, fmt.Errorf("cannot read keys: %w", err))
		}
	}
}

func (c *Client) readPages(ctx context.Context, scan keyScan, to chan<- []*mvccpb.KeyValue) error {
	pages := newPager(scan.prefix, scan.revision)
	next := pages.next
	next.KeysOnly = scan.namesOnly
	for {
		r, err := c.page(ctx, next)
		switch {
		case scan.live && next.Revision != 0 && errors.Is(err, rpctypes.ErrCompacted):
			next.Revision = 0
			continue
		case next.Limit > 1 && status.Code(err) == codes.ResourceExhausted:
			next.Limit = max(next.Limit/pageStep, 1)
			continue
		case err != nil:
			return err
		}
		if to <- r.Kvs; !pages.advance(r) {
			return nil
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
	// Gap is the same for missing keys that had no existing key between them; 0: unknown. Such writes, in the order of
	// their keys, need only one condition together.
	Gap int64
}

// slowestWrite is how many bytes a second a poor link or card takes. etcd.max_request_size allows values that need
// longer than a usual request.
const slowestWrite = 128 << 10

// minRequestLimit is the least etcd.max_request_size.
const minRequestLimit = 1 << 20

// Commit makes all changes in one transaction. It returns the new revision, or 0 and changes nothing if one of the keys
// is not as it was seen, or if a key has appeared between two of one gap. By default etcd takes 128 changes at once,
// and 1.5 MB (v3.7.5 server/embed/config.go).
func (c *Client) Commit(ctx context.Context, writes []Write) (revision int64, err error) {
	txn := txnOf(writes, true)
	revision, err = c.commit(ctx, txn, writes)
	if len(txn.Compare) < len(writes) && status.Code(err) == codes.ResourceExhausted {
		// Clients may have put more data into a gap than a member can load.
		revision, err = c.commit(ctx, txnOf(writes, false), writes)
	}
	if err != nil {
		return 0, commitError(err, sizeOf(writes))
	}
	return revision, nil
}

func sizeOf(writes []Write) (size int) {
	for _, w := range writes {
		size += len(w.Key) + len(w.Value)
	}
	return size
}

// commit uses gRPC directly, because etcd's client would copy each comparison several times.
func (c *Client) commit(ctx context.Context, txn *pb.TxnRequest, writes []Write) (revision int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout+heldWrite+time.Duration(sizeOf(writes)/slowestWrite)*time.Second)
	defer cancel()
	r, err := clientv3.RetryKVClient(c.c).Txn(ctx, txn, grpc.WaitForReady(true), grpc.MaxCallSendMsgSize(maxSendBytes))
	if err != nil || !r.Succeeded {
		return 0, clientv3.ContextError(ctx, err)
	}
	return r.Header.GetRevision(), nil
}

func commitError(err error, size int) error {
	if size > minRequestLimit && status.Code(err) == codes.ResourceExhausted {
		// gRPC's answer to a message that is too large
		return fmt.Errorf("cannot write %d bytes, which may exceed etcd.max_request_size: %w", size, err)
	}
	return fmt.Errorf("cannot write keys: %w", roomError(refusal(err)))
}

// txnOf returns the transaction for some writes. With byGaps, the keys of a gap share the condition that their range is
// still empty. Each member checks each condition and its permission, which is a large part of the cost.
func txnOf(writes []Write, byGaps bool) *pb.TxnRequest {
	txn := &pb.TxnRequest{Success: make([]*pb.RequestOp, len(writes))}
	for i, w := range writes {
		if byGaps && i > 0 && w.Gap != 0 && w.Gap == writes[i-1].Gap {
			txn.Compare[len(txn.Compare)-1].RangeEnd = slices.Concat(w.Key, []byte{0})
		} else {
			txn.Compare = append(txn.Compare, &pb.Compare{Key: w.Key, Target: pb.Compare_MOD, Result: pb.Compare_EQUAL,
				TargetUnion: &pb.Compare_ModRevision{ModRevision: w.Seen}})
		}
		if w.Delete {
			txn.Success[i] = &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{
				RequestDeleteRange: &pb.DeleteRangeRequest{Key: w.Key}}}
			continue
		}
		txn.Success[i] = &pb.RequestOp{Request: &pb.RequestOp_RequestPut{
			RequestPut: &pb.PutRequest{Key: w.Key, Value: w.Value, Lease: w.Lease}}}
	}
	return txn
}

// Key reads one key as it is now.
func (c *Client) Key(ctx context.Context, name []byte) (k Key, found bool, err error) {
	r, err := c.page(ctx, &pb.RangeRequest{Key: name, Limit: 1})
	switch {
	case err != nil:
		return Key{}, false, fmt.Errorf("cannot read a key: %w", err)
	case len(r.Kvs) == 0:
		return Key{}, false, nil
	}
	return keyOf(r.Kvs[0]), true, nil
}

// Holds reports whether a key is as the write would leave it.
func (c *Client) Holds(ctx context.Context, w Write) (bool, error) {
	k, found, err := c.Key(ctx, w.Key)
	if err != nil || !found {
		return err == nil && w.Delete, err
	}
	return !w.Delete && bytes.Equal(k.Value, w.Value) && k.Lease == w.Lease, nil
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
