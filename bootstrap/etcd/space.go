package etcd

import (
	"context"
	"errors"
	"fmt"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"muster/bootstrap"
)

// The calls of this file can take minutes, so only their context bounds them. They bypass clientv3, which would wait
// all that time for a member that is gone.

// Database returns the member's database, and the members for which NOSPACE stands. Before etcd 3.6 a member does not
// report its quota.
func (s Status) Database() (d bootstrap.Database, alarmed []string) {
	return bootstrap.Database{Member: s.MemberID, Size: s.DBSize, InUse: s.DBInUse, Quota: s.Quota,
		Revision: s.Revision}, fullMembers(s.Errors)
}

// Compact drops the history before a revision on all members, and waits until the member that was asked has freed its
// pages. did is false if that history was gone already.
func (c *Client) Compact(ctx context.Context, revision int64) (did bool, err error) {
	err = compactAt(ctx, c.c.ActiveConnection(), revision)
	if errors.Is(err, rpctypes.ErrCompacted) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("compact to revision %d: %w", revision, err)
	}
	return true, nil
}

func compactAt(ctx context.Context, conn *grpc.ClientConn, revision int64) error {
	_, err := pb.NewKVClient(conn).Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
	return rpctypes.Error(err)
}

// RefreshSizes makes the members count the pages that a compaction has freed, which bbolt does two commits later. An
// idle cluster would not commit again. Revoking a lease commits at once and changes no revision (v3.7.3
// server/storage/backend/batch_tx.go, batchTxBuffered.Unlock). A failure only leaves the figures as they are.
func (c *Client) RefreshSizes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	for range 3 {
		lease, err := c.c.Grant(ctx, 60)
		if err != nil {
			return
		}
		if _, err := c.c.Revoke(ctx, lease.ID); err != nil {
			return
		}
	}
}

// Defragment rewrites the file of the voter behind a client URL, which answers no client meanwhile.
func (c *Client) Defragment(ctx context.Context, endpoint string) error {
	conn, err := c.connPool.connection(endpoint, c.c.Dial)
	if err != nil {
		return fmt.Errorf("defragment %s: %w", endpoint, err)
	}
	// Each member compacts in the background, and the copy would keep what it has not reached yet. A compaction that is
	// refused as too old still waits for those before it (v3.7.3 server/storage/mvcc/kvstore.go, updateCompactRev).
	if err := compactAt(ctx, conn, -1); err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
		return fmt.Errorf("await the compaction at %s: %w", endpoint, err)
	}
	if _, err := pb.NewMaintenanceClient(conn).Defragment(ctx, &pb.DefragmentRequest{}); err != nil {
		return fmt.Errorf("defragment %s: %w", endpoint, rpctypes.Error(err))
	}
	return nil
}
