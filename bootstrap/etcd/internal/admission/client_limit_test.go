package admission

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func TestQuota(t *testing.T) {
	q := clientLimit{limit: 30, modest: 8, assured: 1}
	for i, step := range []struct {
		client string
		n      int64
		want   bool
	}{
		{"greedy", 30, true}, {"greedy", 1, false}, {"a", 9, false}, {"a", 8, true}, {"b", 3, false}, {"b", 2, true},
		{"agent", 1, true}, {"agent", 1, false},
	} {
		if q.take(client{address: step.client}, step.n) != step.want {
			t.Errorf("step %d: want %+v", i, step)
		}
	}
	if q.give(greedy, 30); q.inUse() != 11 || len(q.held) != 3 {
		t.Errorf("%d are in use: %v", q.inUse(), q.held)
	}
}

func TestGrowthSlowsAndStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g growthLimit
		for i, step := range []struct {
			after    time.Duration
			client   client
			n, usage int64
			want     bool
		}{
			{0, greedy, 1000, 299, true}, {0, greedy, modestRate, 300, true}, {0, greedy, 1, 300, false},
			{0, modest, 1, 399, true}, {0, modest, 1, 400, false}, {0, modest, 0, 400, true},
			{time.Second, greedy, assuredChanges, 300, true},
		} {
			if time.Sleep(step.after); g.allows(step.client, step.n, step.usage, 300) != step.want {
				t.Errorf("step %d: want %+v", i, step)
			}
		}
	})
}

func TestLargeWritesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newWriteQueue(512 << 20)
		ctx, giveUp := context.WithCancel(t.Context())
		running := make(chan func(), 100)
		write := func(ctx context.Context, c client) {
			if done, err := q.await(ctx, c, &requestCost{bytes: 1 << 20}); err == nil {
				running <- done
			}
		}
		for range 64 {
			go write(ctx, greedy)
		}
		if synctest.Wait(); len(running) != 4 {
			t.Errorf("%d writes run at once, want 4", len(running))
		}
		if _, err := q.await(ctx, greedy, &requestCost{bytes: 1 << 20}); !errors.Is(err,
			rpctypes.ErrGRPCRequestTooManyRequests) {
			t.Errorf("a write beyond an eighth of the memory: %v", err)
		}
		go write(t.Context(), modest)
		synctest.Wait()
		giveUp()
		if synctest.Wait(); q.bytes.inUse() != 5<<20 {
			t.Fatalf("%d bytes count, want the running writes and the modest client's", q.bytes.inUse())
		}
		for range 5 {
			(<-running)()
		}
		if q.bytes.inUse() != 0 {
			t.Errorf("%d bytes are left over", q.bytes.inUse())
		}
	})
}
