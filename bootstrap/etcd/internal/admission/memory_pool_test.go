package admission

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var greedy, modest = client{address: "greedy"}, client{address: "modest"}

func TestLanes(t *testing.T) {
	for name, tt := range map[string]struct {
		occupancy
		claim
		want lane
	}{
		"up to half":                    {occupancy{live: 56, general: 100}, claim{bytes: 100}, generalLane},
		"beyond half":                   {occupancy{live: 57, general: 100}, claim{bytes: 100}, noLane},
		"a second claim leaves room":    {occupancy{live: 56, general: 100, own: 100}, claim{bytes: 40}, noLane},
		"so does a guess":               {occupancy{live: 190}, claim{bytes: 4, guessed: true}, noLane},
		"a modest client":               {occupancy{live: 280, general: 200}, claim{bytes: 8}, reserveLane},
		"no longer modest":              {occupancy{live: 280, own: 1}, claim{bytes: 8}, noLane},
		"the reserve is used up":        {occupancy{live: 280, reserve: 25}, claim{bytes: 8}, noLane},
		"events may pile up unread":     {occupancy{live: 280}, claim{bytes: 1, lingers: true}, noLane},
		"events beside granted readers": {occupancy{live: 200, general: 200}, claim{bytes: 1, lingers: true}, reserveLane},
		"memory runs out":               {occupancy{live: 310}, claim{bytes: 1}, noLane},
	} {
		if tt.memory = 512; tt.laneFor(tt.claim) != tt.want {
			t.Errorf("%s: lane %d, want %d", name, tt.laneFor(tt.claim), tt.want)
		}
	}
}

func TestClaimWaitsForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var live atomic.Int64
		r := newMemoryPool(512)
		r.live, r.collect = live.Load, func() { live.Store(0) }
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		await := func(bytes int64) (*grant, time.Duration) {
			began := time.Now()
			return r.await(ctx, claim{client: greedy, bytes: bytes}), time.Since(began)
		}
		if g, took := await(257); g != nil || took > 0 {
			t.Errorf("a claim that can never fit: %v after %v", g, took)
		}
		live.Store(100)
		first, took := await(200)
		if first == nil || took == 0 || took > time.Second {
			t.Fatalf("a claim beside garbage: %v after %v", first, took)
		}
		time.AfterFunc(10*time.Second, first.release)
		second, took := await(200)
		if second == nil || took != 10*time.Second {
			t.Fatalf("the next claim: %v after %v", second, took)
		}
		if third, _ := await(200); third != nil {
			t.Error("two claims are granted at once")
		}
		second.release()
		time.Sleep(time.Minute)
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.held)+len(r.waiting) > 0 || r.granted[generalLane] != 0 || r.collecting {
			t.Errorf("left over: %v, %v", r.held, r.waiting)
		}
	})
}

func TestStalledClientGoesOnlyForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newMemoryPool(512)
		r.live, r.collect = func() int64 { return 0 }, func() {}
		r.try(claim{client: client{address: "still at work"}, bytes: 100})
		stalled := r.try(claim{client: greedy, bytes: 100})
		var closed map[string]bool
		r.disconnect = func(addresses map[string]bool) {
			closed = addresses
			stalled.release()
		}
		stalled.sending()
		if time.Sleep(time.Hour); closed != nil {
			t.Errorf("%v was closed while nobody waited", closed)
		}
		ctx, cancel := context.WithTimeout(t.Context(), maxWait)
		defer cancel()
		if r.await(ctx, claim{client: modest, bytes: 100}) == nil || len(closed) != 1 || !closed[greedy.address] {
			t.Errorf("closed: %v, %v", closed, ctx.Err())
		}
	})
}
