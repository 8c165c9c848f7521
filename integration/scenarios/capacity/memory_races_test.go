package capacity

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

// In these scenarios, something changes between the memory check of a request and its execution. The data stays
// within the manual's limits.

func newSmallFleet(t *testing.T, voters int, memory int64) *sizingRun {
	testtier.Long(t)
	r := &sizingRun{Fleet: fleet.New(t, voters).Within(5 * time.Minute)}
	for _, b := range r.Boards() {
		b.LimitMemory(memory)
	}
	r.profile, r.roles = r.Found(fleet.Profile{Cluster: "lab", Boards: voters, Voters: voters, AutoTiming: true})
	r.client = r.ClientOf(r.roles.Leader)
	return r
}

func (r *sizingRun) put(prefix string, keys, bytes int) {
	r.Eventually("keys are written", func(ctx context.Context) error { return putMany(ctx, r.client, prefix, keys, bytes) })
}

// cutOff lets a follower miss all writes until Heal. Its clients still reach it.
func (r *sizingRun) cutOff(late *boards.Board) {
	for _, b := range fleet.Without(r.Boards(), late) {
		r.Drop(b.Index, late.Index, 2380)
		r.Drop(late.Index, b.Index, 2380)
	}
}

// race has some clients repeat a call until it succeeds or is refused for its size. Once they have failed as many times
// as there are clients, or have all ended, it calls change. It returns how many were refused.
func (r *sizingRun) race(clients int, call func(context.Context) error, change func()) (refused int) {
	ctx, stop := context.WithCancel(r.T.Context())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()
	var failures, refusals, ended atomic.Int64
	for range clients {
		callers.Go(func() {
			defer ended.Add(1)
			for ctx.Err() == nil {
				err := call(ctx)
				if err == nil {
					return
				}
				if strings.Contains(err.Error(), "muster: ") {
					refusals.Add(1)
					return
				}
				failures.Add(1)
			}
		})
	}
	await := func(what string, count *atomic.Int64) {
		r.Eventually(what, func(context.Context) error {
			r.MustNotRunOutOfMemory(what)
			if count.Load() < int64(clients) && ended.Load() < int64(clients) {
				return fmt.Errorf("%d of %d", count.Load(), clients)
			}
			return nil
		})
	}
	await("the clients try", &failures)
	change()
	await("the clients get their answers", &ended)
	r.T.Logf("%d of %d clients were refused", refusals.Load(), clients)
	return int(refusals.Load())
}

// A client asks a member to delete keys with long names, which that member is about to receive with a whole database. The
// names fill the index almost to its limit.
func TestMemory_DeletionAfterAReceivedDatabase(t *testing.T) {
	testtier.Long(t)
	r := newSmallFleet(t, 3, 256<<20)
	late := r.roles.Followers[0]
	client := r.ClientOf(late)
	r.cutOff(late)
	r.put("/data/"+strings.Repeat("n", 3900), 16_000, 1)
	deletion := func(ctx context.Context) error { return fleet.ErrorOf(client.Delete(ctx, "/data/", asPrefix)) }
	r.step("the deletion", func() {
		if r.race(1, deletion, r.Heal) == 0 {
			t.Error("the deletion was not refused")
		}
	})
}
