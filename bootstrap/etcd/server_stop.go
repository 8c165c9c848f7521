package etcd

import (
	"context"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"google.golang.org/grpc"
)

// stopGuard keeps clients' calls off a database that etcd has closed, where each would panic. A stock etcd first stops
// its gRPC servers, which the child leaves running; see drainClients.
type stopGuard struct {
	calls    sync.RWMutex // each call reads; a stopping server takes it for good
	stopping context.Context
	stop     context.CancelFunc
}

func newStopGuard() *stopGuard {
	c := new(stopGuard)
	c.stopping, c.stop = context.WithCancel(context.Background())
	return c
}

// attach makes s wait for the calls under way before it closes its database, and refuses later ones. The server waits
// for its attached goroutines first (etcd v3.7.5 server/etcdserver/server.go).
func (c *stopGuard) attach(s *etcdserver.EtcdServer) {
	s.GoAttach(func() {
		<-s.StoppingNotify()
		c.stop() // a call that waits for raft would wait until the database is closed
		c.calls.Lock()
	})
}

// idle reports whether no call is under way.
func (c *stopGuard) idle() bool {
	if !c.calls.TryLock() {
		return false
	}
	c.calls.Unlock()
	return true
}

func (c *stopGuard) options() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(c.unary), grpc.ChainStreamInterceptor(c.stream)}
}

func (c *stopGuard) unary(ctx context.Context, request any, info *grpc.UnaryServerInfo,
	next grpc.UnaryHandler) (any, error) {
	// A cancelled call for a lock or an election would hold the stop up: it tries to delete its key.
	if !strings.HasPrefix(info.FullMethod, "/etcdserverpb.") {
		return next(ctx, request)
	}
	if !c.calls.TryRLock() {
		return nil, rpctypes.ErrGRPCStopped
	}
	defer c.calls.RUnlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.stopping, cancel)()
	response, err := next(ctx, request)
	if err != nil && c.stopping.Err() != nil {
		return nil, rpctypes.ErrGRPCStopped // with "canceled" a client would not try another member
	}
	return response, err
}

func (c *stopGuard) stream(server any, s grpc.ServerStream, info *grpc.StreamServerInfo,
	next grpc.StreamHandler) error {
	// The other streams last as long as their clients.
	if info.FullMethod != pb.Maintenance_Snapshot_FullMethodName {
		return next(server, s)
	}
	if !c.calls.TryRLock() {
		return rpctypes.ErrGRPCStopped
	}
	defer c.calls.RUnlock()
	return next(server, s)
}
