package etcd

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

func TestDoubt(t *testing.T) {
	at := func(ms int) time.Time { return time.Unix(1000, 0).Add(time.Duration(ms) * time.Millisecond) }
	leaderFailed, timedOut := rpctypes.ErrGRPCTimeoutDueToLeaderFail, rpctypes.ErrGRPCTimeout
	for _, c := range []struct {
		name                 string
		kind                 callKind
		sent, elected, begun int
		want                 error
	}{
		{"sent to the former leader", writeCall, 0, 1200, 1200, leaderFailed},
		{"sent just before a hand-over", writeCall, 1199, 1200, 1200, leaderFailed},
		{"an earlier sweep failed", writeCall, 0, 1200, 4000, leaderFailed},
		{"sent to the new leader", writeCall, 1300, 1200, 1700, nil},
		{"sent after the barrier", writeCall, 1701, 1200, 1700, nil},
		{"sent after the barrier of an election", writeCall, 1201, 1200, 1200, nil},
		{"slow under one leader", writeCall, 2000, 0, 2999, nil},
		{"overdue under one leader", writeCall, 2000, 0, 3000, timedOut},
		{"a lease is overdue", leaseCall, 2000, 0, 3000, timedOut},
		{"a promotion takes its time", slowCall, 2000, 0, 8000, nil},
		{"a promotion by the former leader", slowCall, 0, 1200, 1200, leaderFailed},
	} {
		s := sweep{begun: at(c.begun), elected: at(c.elected), patience: time.Second}
		if got := s.doubt(c.kind, at(c.sent)); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestKindOf(t *testing.T) {
	put := []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{}}}}
	nested := []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: put}}}}
	for _, c := range []struct {
		name, method string
		request      any
		want         callKind
		key          string
	}{
		{"a transaction that only compares", "", &pb.TxnRequest{}, readCall, ""},
		{"a transaction that writes if it fails", "", &pb.TxnRequest{Failure: put}, writeCall, ""},
		{"a write in a nested transaction", "", &pb.TxnRequest{Success: nested}, writeCall, ""},
		{"a login", pb.Auth_Authenticate_FullMethodName, &pb.AuthenticateRequest{}, loginCall, ""},
		{"a new user", pb.Auth_UserAdd_FullMethodName, &pb.AuthUserAddRequest{}, slowCall, ""},
		{"a list of users", pb.Auth_UserList_FullMethodName, &pb.AuthUserListRequest{}, writeCall, ""},
		{"a lock", "", &v3lockpb.LockRequest{Name: []byte("l"), Lease: 255}, queueCall, "l/ff"},
		{"a lock without a lease", "", &v3lockpb.LockRequest{Name: []byte("l")}, localCall, ""},
		{"a defragmentation", pb.Maintenance_Defragment_FullMethodName, &pb.DefragmentRequest{}, localCall, ""},
	} {
		if got, key := kindOf(c.method, c.request); got != c.want || key != c.key {
			t.Errorf("%s: %v %q, want %v %q", c.name, got, key, c.want, c.key)
		}
	}
}

// TestSweeps plays one call against a member whose commits take their time, in simulated time.
func TestSweeps(t *testing.T) {
	const never, ms = time.Hour, time.Millisecond
	put, lock := &pb.PutRequest{}, &v3lockpb.LockRequest{Lease: 1}
	for _, c := range []struct {
		name                    string
		request                 any
		hashing, answer         time.Duration // before the call proposes; from then until its answer
		election, commit        time.Duration // when a new leader is known; how long a barrier takes from then on
		sameLeader, keyIsStored bool
		want                    error
		after                   time.Duration
		barriers                int // that were applied
	}{
		{name: "no fault", request: put, answer: 5 * ms, sameLeader: true, after: 5 * ms},
		{name: "lost", request: put, answer: never, election: 1200 * ms, commit: 5 * ms,
			want: rpctypes.ErrGRPCTimeoutDueToLeaderFail, after: 1310 * ms, barriers: 2},
		{name: "lost, on a slow card", request: put, answer: never, election: 1200 * ms, commit: 2000 * ms,
			want: rpctypes.ErrGRPCTimeoutDueToLeaderFail, after: 5300 * ms, barriers: 2},
		{name: "held back, on a slow card", request: put, answer: 3199 * ms, election: 1200 * ms, commit: 2000 * ms,
			after: 3199 * ms, barriers: 1},
		{name: "passed on by the former leader", request: put, answer: 60 * ms, election: 10 * ms, commit: 5 * ms,
			after: 60 * ms, barriers: 1},
		{name: "dropped in a hand-over that failed", request: put, answer: never, sameLeader: true, commit: 5 * ms,
			want: rpctypes.ErrGRPCTimeout, after: 1110 * ms, barriers: 2},
		{name: "still hashing", request: &pb.AuthenticateRequest{}, hashing: 3000 * ms, answer: 5 * ms,
			sameLeader: true, after: 3005 * ms},
		{name: "a login that hashes during an election is repeated", request: &pb.AuthenticateRequest{},
			hashing: 3000 * ms, answer: 5 * ms, election: 10 * ms, after: 6005 * ms, barriers: 2},
		{name: "queued for a lock", request: lock, answer: never, election: 10 * ms, keyIsStored: true, after: never},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				begun, changed, barriers := time.Now(), make(chan struct{}), make(chan struct{}, 100)
				wait := func(ctx context.Context, d time.Duration) error {
					select {
					case <-time.After(d):
						return nil
					case <-ctx.Done():
						return ctx.Err()
					}
				}
				if !c.sameLeader {
					time.AfterFunc(c.election, func() { close(changed) })
				}
				f := newFailover()
				go f.run(t.Context(), failoverMember{heartbeat: 100 * ms, election: time.Second,
					leaderChanged: func() <-chan struct{} {
						if time.Since(begun) > 0 {
							return nil
						}
						return changed
					},
					barrier: func(ctx context.Context) error {
						took := c.commit
						if time.Since(begun) < c.election {
							took = never // sent to the dead leader
						}
						err := wait(ctx, took)
						if err == nil {
							barriers <- struct{}{}
						}
						return err
					},
					hasKey: func(context.Context, string) bool { return c.keyIsStored },
				})
				_, err := f.unary(t.Context(), c.request, &grpc.UnaryServerInfo{},
					func(ctx context.Context, _ any) (any, error) {
						time.Sleep(c.hashing)
						return nil, wait(ctx, c.answer)
					})
				took := time.Since(begun)
				time.Sleep(time.Minute)
				if !errors.Is(err, c.want) || took != c.after || len(barriers) != c.barriers {
					t.Errorf("%v after %v and %d barriers, want %v after %v and %d", err, took, len(barriers), c.want,
						c.after, c.barriers)
				}
			})
		})
	}
}

func TestDroppedProposalsAreSentAgain(t *testing.T) {
	dropped := status.Error(codes.Unknown, raft.ErrProposalDropped.Error())
	for name, c := range map[string]struct {
		request  proto.Message
		failure  error
		lasts    time.Duration
		want     error
		repeated bool
	}{
		"a put":                  {&pb.PutRequest{}, dropped, time.Second, nil, true},
		"a lock":                 {&v3lockpb.LockRequest{Lease: 1}, dropped, time.Second, nil, true},
		"raft goes on dropping":  {&pb.PutRequest{}, dropped, time.Hour, dropped, true},
		"an unknown outcome":     {&pb.PutRequest{}, rpctypes.ErrGRPCTimeout, time.Second, rpctypes.ErrGRPCTimeout, false},
		"a lock without a lease": {&v3lockpb.LockRequest{}, dropped, time.Second, dropped, false},
		// etcd's handler erases the password, so a second attempt would set an empty one.
		"a new user": {&pb.AuthUserAddRequest{Password: "p"}, dropped, time.Second, dropped, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				attempts, begun := 0, time.Now()
				_, err := newFailover().unary(t.Context(), c.request, &grpc.UnaryServerInfo{},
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
	err := newFailover().stream(nil, leaderless{},
		&grpc.StreamServerInfo{FullMethod: pb.Lease_LeaseKeepAlive_FullMethodName},
		func(any, grpc.ServerStream) error { return context.Canceled })
	if !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
		t.Errorf("%v, want %v", err, rpctypes.ErrGRPCNoLeader)
	}
}

// BenchmarkFailoverInterceptor measures what a call pays while nothing fails. The handler derives a timeout, as etcd's.
func BenchmarkFailoverInterceptor(b *testing.B) {
	f := newFailover()
	go f.run(b.Context(), failoverMember{election: time.Second, leaderChanged: func() <-chan struct{} { return nil },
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
	}{{"baseline", plain, &pb.PutRequest{}}, {"put", f.unary, &pb.PutRequest{}}, {"get", f.unary, &pb.RangeRequest{}}} {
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
