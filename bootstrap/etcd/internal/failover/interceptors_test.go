package failover

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/raft/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

func TestDroppedProposalsAreSentAgain(t *testing.T) {
	dropped := status.Error(codes.Unknown, raft.ErrProposalDropped.Error())
	for name, c := range map[string]struct {
		request  proto.Message
		failure  error
		lasts    time.Duration
		want     error
		repeated bool
	}{
		"a put":                 {&pb.PutRequest{}, dropped, time.Second, nil, true},
		"a lock":                {&v3lockpb.LockRequest{Lease: 1}, dropped, time.Second, nil, true},
		"raft goes on dropping": {&pb.PutRequest{}, dropped, time.Hour, dropped, true},
		"an unknown outcome": {&pb.PutRequest{}, rpctypes.ErrGRPCTimeout, time.Second, rpctypes.ErrGRPCTimeout,
			false},
		"a lock without a lease": {&v3lockpb.LockRequest{}, dropped, time.Second, dropped, false},
		// etcd's handler erases the password, so a second attempt would set an empty one.
		"a new user": {&pb.AuthUserAddRequest{Password: "p"}, dropped, time.Second, dropped, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				attempts, begun := 0, time.Now()
				_, err := New().Unary(t.Context(), c.request, &grpc.UnaryServerInfo{},
					func(context.Context, any) (any, error) {
						if attempts++; time.Since(begun) < c.lasts {
							return nil, c.failure
						}
						return &pb.PutResponse{}, nil
					})
				if !errors.Is(err, c.want) || attempts > 1 != c.repeated {
					t.Errorf("%v after %d attempts, want %v", err, attempts, c.want)
				}
			})
		})
	}
}

// leaderless is a stream as etcd ends it for a client that requires a leader: only its own context names the reason.
type leaderless struct{ grpc.ServerStream }

type leaderlessContext struct{ context.Context }

func (leaderlessContext) Err() error { return rpctypes.ErrGRPCNoLeader }

func (leaderless) Context() context.Context { return leaderlessContext{context.Background()} }

func TestRenewalsStillEndWithoutALeader(t *testing.T) {
	err := New().stream(nil, leaderless{},
		&grpc.StreamServerInfo{FullMethod: pb.Lease_LeaseKeepAlive_FullMethodName},
		func(any, grpc.ServerStream) error { return context.Canceled })
	if !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
		t.Errorf("%v, want %v", err, rpctypes.ErrGRPCNoLeader)
	}
}

// BenchmarkFailoverInterceptor measures what a call pays while nothing fails. The handler derives a timeout, as etcd's.
func BenchmarkFailoverInterceptor(b *testing.B) {
	f := New()
	go f.Run(b.Context(), Member{election: time.Second, leaderChanged: func() <-chan struct{} { return nil },
		barrier: func(context.Context) error { return errors.New("no leader") }})
	handler := func(ctx context.Context, _ any) (any, error) {
		_, cancel := context.WithTimeout(ctx, time.Minute)
		cancel()
		return nil, nil
	}
	plain := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		return next(ctx, request)
	}
	for _, c := range []struct {
		name      string
		intercept grpc.UnaryServerInterceptor
		request   any
	}{{"baseline", plain, &pb.PutRequest{}}, {"put", f.Unary, &pb.PutRequest{}}, {"get", f.Unary, &pb.RangeRequest{}}} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			info := &grpc.UnaryServerInfo{}
			for b.Loop() {
				if _, err := c.intercept(b.Context(), c.request, info, handler); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
