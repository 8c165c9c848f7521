package etcd

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// TestStopWhileCallsUseTheDatabase requests a stop under NOSPACE, while the agent's own remedies and a client's reads
// arrive without a pause.
func TestStopWhileCallsUseTheDatabase(t *testing.T) {
	for name, call := range map[string]func(context.Context, *Client, string) error{
		"recount":    func(ctx context.Context, c *Client, _ string) error { return c.Recount(ctx) },
		"defragment": func(ctx context.Context, c *Client, url string) error { return c.Defragment(ctx, url) },
		"hash": func(ctx context.Context, c *Client, url string) error {
			_, err := c.c.HashKV(ctx, url, 0)
			return err
		},
		"snapshot": func(ctx context.Context, c *Client, _ string) error {
			_, err := c.SaveSnapshot(ctx, io.Discard)
			return err
		},
		"status": func(ctx context.Context, c *Client, url string) error {
			_, err := c.Status(ctx, url)
			return err
		},
		"read": func(ctx context.Context, c *Client, _ string) error {
			_, err := c.c.Get(ctx, "key", clientv3.WithSerializable())
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			config := members(t, 1, TLSFiles{})[0]
			config.Heartbeat, config.Election = 10*time.Millisecond, 100*time.Millisecond
			for round := range 5 {
				children, _ := spawnAll(t, []Config{config})
				c := dial(t, config)
				if round == 0 {
					if _, err := c.c.Put(soon(t), "key", "value"); err != nil {
						t.Fatal(err)
					}
					if err := c.alarm(soon(t), "raise NOSPACE", &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE,
						MemberID: 1, Alarm: pb.AlarmType_NOSPACE}); err != nil {
						t.Fatal(err)
					}
				}
				ctx, cancel := context.WithCancel(t.Context())
				var callers sync.WaitGroup
				var answered atomic.Int64
				for range 8 {
					callers.Go(func() {
						for ctx.Err() == nil {
							if call(ctx, c, config.ClientURL) == nil {
								answered.Add(1)
							}
						}
					})
				}
				eventually(t, "calls are answered", func() bool { return answered.Load() > 8 })
				err := children[0].Stop(soon(t))
				cancel()
				callers.Wait()
				if exit := children[0].Exit(); err != nil || exit.Kind != ExitRequested {
					t.Fatalf("stop %d ended as %v (%v)", round+1, exit, err)
				}
				config = restarted(config)
			}
		})
	}
}

// TestStopEndsCallsThatWait: a write without a quorum must not hold the stop up, and its client must learn that another
// member is worth a try.
func TestStopEndsCallsThatWait(t *testing.T) {
	c := newStopGuard()
	began, ended := make(chan struct{}), make(chan error)
	put := func(ctx context.Context, _ any) (any, error) {
		close(began)
		<-ctx.Done()
		return nil, ctx.Err()
	}
	go func() {
		_, err := c.unary(soon(t), nil, &grpc.UnaryServerInfo{FullMethod: pb.KV_Put_FullMethodName}, put)
		ended <- err
	}()
	<-began
	c.stop()
	select {
	case err := <-ended:
		if !errors.Is(err, rpctypes.ErrGRPCStopped) {
			t.Errorf("the call ended with %v", err)
		}
	case <-time.After(bound / 2):
		t.Error("the call still waits")
	}
}
