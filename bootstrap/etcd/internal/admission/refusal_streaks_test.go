package admission

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"

	"muster/bootstrap"
)

// watchRequests is a client that asks for one watch after another.
type watchRequests struct {
	grpc.ServerStream
	ctx context.Context
}

func (s watchRequests) Context() context.Context { return s.ctx }

func (watchRequests) RecvMsg(m any) error {
	m.(*pb.WatchRequest).RequestUnion = &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{}}
	return nil
}

func TestLimitsAtWhichRefusalsPersist(t *testing.T) {
	const memory = 512 << 20
	limit := bootstrap.LoadLimit(memory)
	call := func(request any) func(context.Context, *Gate) {
		return func(ctx context.Context, g *Gate) {
			_, _ = g.unary(ctx, request, nil, func(context.Context, any) (any, error) { return nil, nil })
		}
	}
	watch := func(ctx context.Context, g *Gate) {
		info := &grpc.StreamServerInfo{FullMethod: pb.Watch_Watch_FullMethodName}
		_ = g.stream(nil, watchRequests{ctx: ctx}, info, func(_ any, s grpc.ServerStream) error {
			return s.RecvMsg(&pb.WatchRequest{})
		})
	}
	fill := func(l *clientLimit) { l.take(client{}, l.limit) }
	for name, tt := range map[string]struct {
		prepare func(*Gate, *usage)
		try     func(context.Context, *Gate)
		want    bootstrap.Limits
	}{
		"admitted": {func(*Gate, *usage) {}, watch, 0},
		"leases": {func(_ *Gate, u *usage) { u.Leases = 2 * limit.Leases }, call(&pb.LeaseGrantRequest{}),
			bootstrap.LimitLeases},
		"calls": {func(g *Gate, _ *usage) { fill(g.calls) }, call(&pb.PutRequest{}), bootstrap.LimitCalls},
		"waiting writes": {func(g *Gate, _ *usage) { fill(&g.writes.bytes) },
			call(&pb.PutRequest{Value: make([]byte, 3<<20)}), bootstrap.LimitCalls},
		"locks":   {func(g *Gate, _ *usage) { fill(g.streams) }, call(&v3lockpb.LockRequest{}), bootstrap.LimitStreams},
		"streams": {func(g *Gate, _ *usage) { fill(g.streams) }, watch, bootstrap.LimitStreams},
		"watches": {func(g *Gate, _ *usage) { fill(&g.watches.quota) }, watch, bootstrap.LimitWatches},
		"responses": {func(*Gate, *usage) {}, func(ctx context.Context, g *Gate) { _, _ = g.await(ctx, client{}, memory, "") },
			bootstrap.LimitRequests},
	} {
		synctest.Test(t, func(t *testing.T) {
			g, u := New(memory, Space{}), &usage{}
			tt.prepare(g, u)
			g.scanner = &keyScanner{}
			g.scanner.usage.Store(u)
			close(g.started)
			for try := range 6 {
				tt.try(t.Context(), g)
				if got := g.refused.persisting(time.Now()); try == 0 && got != 0 {
					t.Errorf("%s: %b after one request", name, got)
				}
				time.Sleep(3 * time.Second)
			}
			if got := g.refused.persisting(time.Now()); got != tt.want {
				t.Errorf("%s: %b, want %b", name, got, tt.want)
			}
			if got := g.refused.persisting(time.Now().Add(time.Minute)); got != 0 {
				t.Errorf("%s: %b a minute later", name, got)
			}
		})
	}
}
