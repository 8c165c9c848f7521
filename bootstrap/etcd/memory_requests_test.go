package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// TestReadsBeyondMemoryAreRefused: on a board of 64 MiB, 20 MB of values cannot be held twice in half of it.
func TestReadsBeyondMemoryAreRefused(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	cs[0].BoardMemory = 64 << 20
	spawnAll(t, cs)
	client := dial(t, cs...).c
	const keys = 100
	for n := range keys {
		if _, err := client.Put(soon(t), fmt.Sprintf("k%03d", n), strings.Repeat("x", 200_000)); err != nil {
			t.Fatal(err)
		}
	}
	prefix, two := clientv3.WithPrefix(), clientv3.WithLimit(2)
	all := clientv3.OpGet("k", prefix)
	in := func(op clientv3.Op) clientv3.Op { return clientv3.OpTxn(nil, []clientv3.Op{op}, nil) }
	for _, tt := range []struct {
		name    string
		op      clientv3.Op
		refused bool
	}{
		{"everything", all, true},
		{"from a key on", clientv3.OpGet("k", clientv3.WithFromKey()), true},
		{"in a nested transaction", in(in(all)), true},
		{"sorted", clientv3.OpGet("k", prefix, two, clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend)), true},
		{"deleted and returned", clientv3.OpDelete("k", prefix, clientv3.WithPrevKV()), true},
		{"one key", clientv3.OpGet("k001"), false},
		{"a page", clientv3.OpGet("k", prefix, two), false},
		{"names", clientv3.OpGet("k", prefix, clientv3.WithKeysOnly()), false},
		{"a count", clientv3.OpGet("k", prefix, clientv3.WithCountOnly()), false},
		{"when there were two", clientv3.OpGet("k", prefix, clientv3.WithRev(3)), false},
		{"everything, still", all, true},
		{"deleted", clientv3.OpDelete("k", prefix), false},
	} {
		_, err := client.Do(soon(t), tt.op)
		if refused := err != nil; refused != tt.refused || refused && !strings.Contains(err.Error(), "fewer keys") {
			t.Errorf("%s: %v, want refused: %v", tt.name, err, tt.refused)
		}
	}
}

func TestLargeWritesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newAdmission(512 << 20)
		client, giveUp := context.WithCancel(t.Context())
		running, finish := make(chan context.Context, 100), make(chan struct{})
		write := func(ctx context.Context) error {
			_, err := a.write(ctx, 1<<20, func(ctx context.Context) (any, error) {
				running <- ctx
				<-finish
				return nil, nil
			})
			return err
		}
		var writers sync.WaitGroup
		for range 64 {
			writers.Go(func() { _ = write(client) })
		}
		synctest.Wait()
		if len(running) != 4 {
			t.Errorf("%d writes run at once, want 4", len(running))
		}
		if err := write(client); !errors.Is(err, rpctypes.ErrGRPCRequestTooManyRequests) {
			t.Errorf("a write beyond an eighth of the memory: %v", err)
		}
		giveUp()
		synctest.Wait()
		if err := (<-running).Err(); err != nil || a.queued.Load() != 4<<20 {
			t.Errorf("after the clients gave up, %d bytes count, and a proposed write sees %v", a.queued.Load(), err)
		}
		close(finish)
		writers.Wait()
		if err := write(t.Context()); err != nil || a.queued.Load() != 0 {
			t.Errorf("a later write: %v, with %d bytes left over", err, a.queued.Load())
		}
	})
}
