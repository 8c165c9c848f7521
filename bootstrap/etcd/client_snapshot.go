package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// SaveSnapshot writes the database of a member to w, in the form of etcd's snapshot files, and returns a revision that
// is in it. The client must be made for that member alone. A member that was cut off would give what it has, so a
// quorum is asked first how far the cluster is. It takes as long as ctx allows.
func (c *Client) SaveSnapshot(ctx context.Context, w io.Writer) (revision int64, err error) {
	if revision, err = c.Revision(ctx); err != nil {
		return 0, err
	}
	r, err := c.c.SnapshotWithVersion(ctx)
	if err != nil {
		return 0, fmt.Errorf("cannot save snapshot: %w", refusal(err))
	}
	_, err = io.Copy(w, r.Snapshot)
	if err = errors.Join(err, r.Snapshot.Close()); err != nil {
		return 0, fmt.Errorf("cannot save snapshot: %w", err)
	}
	return revision, nil
}

// SaveSnapshotOf is SaveSnapshot from the member behind one client URL, over the connection that Status has used.
func (c *Client) SaveSnapshotOf(ctx context.Context, clientURL string, w io.Writer) (revision int64, err error) {
	member, conn, err := c.maintenance(clientURL)
	if err != nil {
		return 0, fmt.Errorf("cannot save snapshot: %w", err)
	}
	alone := Client{timeout: c.timeout, c: &clientv3.Client{Maintenance: member,
		KV: clientv3.NewKVFromKVClient(pb.NewKVClient(conn), c.c)}}
	return alone.SaveSnapshot(ctx, w)
}

// ErrNotThere reports that a member has not reached a revision yet.
var ErrNotThere = errors.New("the member has not reached that revision")

// Hash is etcd's checksum of all keys of a member and their history at a revision. Two of them can be compared only if
// Compacted is the same. Of the revision at which it compacted last a member gives the hash from before that (v3.7.5
// server/storage/mvcc/hash.go, hashStorage).
type Hash struct {
	Sum       uint32
	Compacted int64 // the revision up to which the member removed history; 0: never
	Revision  int64 // up to which the member hashed; 0 before etcd 3.6
}

// HashAt asks the member behind a client URL for its hash at a revision. It reads all keys for that, as long as ctx
// allows. The error wraps ErrNotThere if the member is not as far yet.
func (c *Client) HashAt(ctx context.Context, clientURL string, revision int64) (Hash, error) {
	member, _, err := c.maintenance(clientURL)
	if err != nil {
		return Hash{}, fmt.Errorf("cannot get the data hash of %s: %w", clientURL, err)
	}
	r, err := member.HashKV(ctx, clientURL, revision)
	if errors.Is(err, rpctypes.ErrFutureRev) {
		err = fmt.Errorf("%w: %w", ErrNotThere, err)
	}
	if err != nil {
		return Hash{}, fmt.Errorf("cannot get the data hash of %s: %w", clientURL, err)
	}
	// A member that never compacted says -1 (v3.7.5 server/storage/mvcc/kvstore.go, NewStore).
	return Hash{Sum: r.Hash, Compacted: max(r.CompactRevision, 0), Revision: r.HashRevision}, nil
}
