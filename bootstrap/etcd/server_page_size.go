package etcd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"muster/bootstrap/etcd/internal/datafile"
)

// A database keeps the page size of the system that created it, also when a leader sends it to another member. But etcd
// defragments into a file with this system's page size, and has no setting for that (v3.7.5
// server/storage/backend/backend.go, defrag). Values that fit one page size badly then take half as much room again.

// hasOtherPageSize reports whether a data directory's database is known to have another page size than this system.
func hasOtherPageSize(dir string) bool {
	size, err := datafile.PageSize(DatabasePath(dir))
	return err == nil && size != int64(os.Getpagesize())
}

// pageSizeHeader is the gRPC metadata with which a status request asks for the file's page size, and gets it.
const pageSizeHeader = "muster-page-size"

// errDefragmentAtStart is the answer to a defragmentation that would waste space.
var errDefragmentAtStart = status.Error(codes.FailedPrecondition, "muster: the database was created on a system with "+
	"another page size, so defragmenting it while etcd runs would enlarge its data. This member will instead "+
	"restart and defragment as soon as the cluster can spare it")

// pageSizeGuard keeps a running server from defragmenting into a page size that enlarges its data.
type pageSizeGuard struct {
	dir     string
	server  atomic.Pointer[etcdserver.EtcdServer] // set before the access gate lets a call pass
	refused atomic.Bool                           // see [bootstrap.LocalSpace.DefragmentAtStart]
}

func (g *pageSizeGuard) options() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(g.unary)}
}

func (g *pageSizeGuard) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
	next grpc.UnaryHandler) (any, error) {
	switch request.(type) {
	case *pb.StatusRequest:
		if len(metadata.ValueFromIncomingContext(ctx, pageSizeHeader)) == 0 {
			break
		}
		// After an error the size stays unknown to the client.
		if size, err := datafile.PageSize(DatabasePath(g.dir)); err == nil {
			_ = grpc.SetHeader(ctx, metadata.Pairs(pageSizeHeader, strconv.FormatInt(size, 10)))
		}
	case *pb.DefragmentRequest:
		s := g.server.Load()
		if caller, err := s.AuthInfoFromCtx(ctx); err != nil || s.AuthStore().IsAdminPermitted(caller) != nil {
			break // etcd refuses this caller, who must not cause a restart either
		}
		if proceed, err := g.admit(s); err != nil {
			return nil, err
		} else if !proceed {
			return &pb.DefragmentResponse{Header: &pb.ResponseHeader{ClusterId: uint64(s.Cluster().ID()),
				MemberId: uint64(s.MemberID())}}, nil
		}
	}
	return next(ctx, request)
}

// admit reports whether etcd may defragment. If not, and without an error, the file is as small as it can be.
func (g *pageSizeGuard) admit(s *etcdserver.EtcdServer) (proceed bool, err error) {
	size, err := datafile.PageSize(DatabasePath(g.dir))
	if err != nil || size == int64(os.Getpagesize()) {
		return err == nil, err
	}
	file := s.Backend()
	// A commit counts the pages that the commit before it has freed.
	file.ForceCommit()
	file.ForceCommit()
	kept, changed, err := copySizes(file, size, int64(os.Getpagesize()))
	switch {
	case err != nil:
		return false, fmt.Errorf("cannot estimate the size of the defragmented database: %w", err)
	case changed <= kept+kept/20 && changed < file.Size():
		return true, nil
	case changed <= file.Size()/2 && slices.ContainsFunc(s.Alarms(), isNoSpace):
		// The copy ends the outage now. A restart would have to wait while no voter can be spared.
		return true, nil
	case file.Size()-file.SizeInUse() < max(file.Size()/50, minReclaimedPages*size):
		return false, nil
	}
	g.refused.Store(true)
	return false, errDefragmentAtStart
}

func isNoSpace(a *pb.AlarmMember) bool { return a.GetAlarm() == pb.AlarmType_NOSPACE }

// minReclaimedPages is more than the free pages that a member's start and a few commits leave in a defragmented file.
const minReclaimedPages = 32

// copySizes returns the bytes that the keys would take after a defragmentation, with each of two page sizes.
func copySizes(file backend.Backend, one, other int64) (int64, int64, error) {
	a, b := datafile.Leaves{PageSize: one}, datafile.Leaves{PageSize: other}
	tx := file.ConcurrentReadTx()
	tx.RLock()
	defer tx.RUnlock()
	err := tx.UnsafeForEach(schema.Key, func(k, v []byte) error {
		a.Add(len(k) + len(v))
		b.Add(len(k) + len(v))
		return nil
	})
	return a.Size(), b.Size(), err
}

// PageSize returns the page size of the database of the member behind a client URL, or 0 if it does not tell.
func (c *Client) PageSize(ctx context.Context, endpoint string) int64 {
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(ctx, pageSizeHeader, "?"), c.timeout)
	defer cancel()
	conn, err := c.connPool.connection(endpoint, c.c.Dial)
	if err != nil {
		return 0
	}
	var header metadata.MD
	_, err = pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{}, grpc.Header(&header))
	if err != nil || len(header[pageSizeHeader]) == 0 {
		return 0
	}
	size, _ := strconv.ParseInt(header[pageSizeHeader][0], 10, 64)
	return max(size, 0)
}
