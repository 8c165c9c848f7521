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
	"google.golang.org/grpc"
)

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
				f := New()
				go f.Run(t.Context(), Member{heartbeat: 100 * ms, election: time.Second,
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
				_, err := f.Unary(t.Context(), c.request, &grpc.UnaryServerInfo{},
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
