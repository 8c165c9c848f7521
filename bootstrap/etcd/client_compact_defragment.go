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
		return false, fmt.Errorf("cannot compact to revision %d: %w", revision, err)
	}
	return true, nil
}

func compactAt(ctx context.Context, conn *grpc.ClientConn, revision int64) error {
	_, err := pb.NewKVClient(conn).Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
	return rpctypes.Error(err)
}

// awaitCompactions waits until a member has carried out all compactions, and has it commit. A compaction that is
// refused as too old does both (v3.7.5 server/storage/mvcc/kvstore.go, updateCompactRev;
// server/etcdserver/v3_server.go, Compact).
func awaitCompactions(ctx context.Context, conn *grpc.ClientConn) error {
	if err := compactAt(ctx, conn, -1); !errors.Is(err, rpctypes.ErrCompacted) {
		return err
	}
	return nil
}

// Recount makes the member that was dialed count the pages that compactions have freed. bbolt does that up to two
// commits later, and a cluster that is idle or under NOSPACE does not commit.
func (c *Client) Recount(ctx context.Context) error { return recount(ctx, c.c.ActiveConnection()) }

func recount(ctx context.Context, conn *grpc.ClientConn) error {
	for range 2 {
		if err := awaitCompactions(ctx, conn); err != nil {
			return fmt.Errorf("cannot count the free pages of the etcd database: %w", err)
		}
	}
	return nil
}

// Defragment rewrites the file of the voter behind a client URL, which answers no client meanwhile.
func (c *Client) Defragment(ctx context.Context, endpoint string) error {
	conn, err := c.connPool.connection(endpoint, c.c.Dial)
	if err != nil {
		return fmt.Errorf("cannot defragment %s: %w", endpoint, err)
	}
	// Each member compacts in the background, and the copy would keep what it has not reached yet.
	if err := awaitCompactions(ctx, conn); err != nil {
		return fmt.Errorf("waiting for compaction on %s failed: %w", endpoint, err)
	}
	if _, err := pb.NewMaintenanceClient(conn).Defragment(ctx, &pb.DefragmentRequest{}); err != nil {
		return fmt.Errorf("cannot defragment %s: %w", endpoint, rpctypes.Error(err))
	}
	return nil
}
