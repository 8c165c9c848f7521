package capacity

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// greedyWriters rewrite large values at every member's port, beside so many small keys that a compaction takes seconds.
type greedyWriters struct {
	boards, voters int
	card           int // bytes a second; 0: any
	quotas         int // how much is written
}

// run checks that no write of a modest client is refused, and that the client keeps a lock with this lease.
func (g greedyWriters) run(t *testing.T, lease time.Duration) {
	const quota = 32 << 20
	f := fleet.New(t, g.boards)
	for _, b := range f.Boards() {
		b.PowerCut()
		b.GiveDisk(fleet.DiskSize)
		b.LimitMemory(fleet.SmallBoard)
		b.PowerOn()
	}
	_, roles := f.Found(fleet.Profile{Cluster: "lab", Boards: g.boards, Voters: g.voters, Quota: "32MiB"})
	putSmallKeys(f, f.LocalClient(roles.Leader), 100_000)
	var stops []func()
	for _, b := range roles.Voters {
		if g.card > 0 {
			b.LimitDisk(g.card)
		}
		stops = append(stops, startModestClient(f, b, lease))
	}
	rewriteGreedily(f, g.quotas*quota, roles.Voters...)
	for _, stop := range stops {
		stop()
	}
	mustNeverHaveBeenFull(f)
	f.SameData(roles.Leader)
}

func TestSpaceTight_GreedyWriters(t *testing.T) {
	for name, writers := range map[string]greedyWriters{
		"one voter":                     {boards: 1, voters: 1, quotas: 3},
		"three voters and two standbys": {boards: 5, voters: 3, quotas: 5},
		"one voter on a slow card":      {boards: 1, voters: 1, card: 3_000_000, quotas: 2},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "one voter" {
				testtier.Long(t)
			}
			writers.run(t, modestLease)
		})
	}
}

// TestSpaceTight_GreedyWritersOnSlowCards is a scenario of its own, so that nothing runs beside it while it is timed.
func TestSpaceTight_GreedyWritersOnSlowCards(t *testing.T) {
	testtier.Extended(t)
	greedyWriters{boards: 3, voters: 3, card: 3_000_000, quotas: 2}.run(t, leaseAmongLargeValues(testtier.Timed(t)))
}

// TestSpaceTight_AmongLargeValues: each old revision lies beside a large live value, which its compaction copies. That
// takes a slow card longer than a lock lasts.
func TestSpaceTight_AmongLargeValues(t *testing.T) {
	testtier.Extended(t)
	lease := leaseAmongLargeValues(testtier.Timed(t))
	const quota = 64 << 20
	f := fleet.New(t, 3)
	for _, b := range f.Boards() {
		b.PowerCut()
		b.GiveDisk(fleet.DiskSize)
		b.LimitMemory(fleet.SmallBoard)
		b.PowerOn()
	}
	_, roles := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, Quota: "64MiB"})
	client, value := f.LocalClient(roles.Leader), strings.Repeat("x", 168_000)
	var loaded int64
	for n := range quota * 4 / 10 / len(value) {
		put, err := client.Txn(t.Context()).Then(clientv3.OpPut(fill.Key(n), value), clientv3.OpPut("n", "")).Commit()
		if err != nil {
			t.Fatal(err)
		}
		loaded = put.Header.Revision
	}
	var stops []func()
	for _, b := range roles.Voters {
		b.LimitDisk(3_000_000)
		stops = append(stops, startModestClient(f, b, lease))
	}
	rewriteGreedily(f, quota*3/4, roles.Leader)
	for _, stop := range stops {
		stop()
	}
	mustNeverHaveBeenFull(f)
	if _, err := client.Get(t.Context(), "n", clientv3.WithRev(loaded)); !errors.Is(err, rpctypes.ErrCompacted) {
		t.Errorf("the history among the large values is not compacted: %v", err)
	}
}

// TestSpaceTight_VoterReturns: a voter catches up with more than a quota of history at once, faster than it compacts.
func TestSpaceTight_VoterReturns(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fill.SmallQuota(3, 3))
	putSmallKeys(f, f.LocalClient(c.Leader), 30_000)
	c.Followers[0].PowerCut()
	rewriteGreedily(f, 40<<20, c.Leader)
	stop := startModestClient(f, c.Leader, modestLease)
	f.Start(c.Followers[0])
	f.Await("all are back", f.Boards(), outside.Settled(3, 0))
	stop()
	mustNeverHaveBeenFull(f)
	f.SameData(c.Leader)
}

func mustNeverHaveBeenFull(f *fleet.Fleet) {
	f.T.Helper()
	for _, b := range f.Boards() {
		if fill.SawAlarm(b) {
			f.T.Errorf("%s has seen the alarm NOSPACE", b.Hostname)
		}
	}
}

func putSmallKeys(f *fleet.Fleet, client *clientv3.Client, n int) {
	f.T.Helper()
	var puts []clientv3.Op
	for i := range n {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("k/%06d", i), "v"))
	}
	for some := range slices.Chunk(puts, 128) {
		if _, err := client.Txn(f.T.Context()).Then(some...).Commit(); err != nil {
			f.T.Fatal(err)
		}
	}
}

// rewriteGreedily overwrites a large value through each board at full speed, until so many bytes are acknowledged.
func rewriteGreedily(f *fleet.Fleet, bytes int, through ...*boards.Board) {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), 10*fleet.Patience)
	defer cancel()
	var acked atomic.Int64
	var writers sync.WaitGroup
	value, began := strings.Repeat("x", fill.LargeValue), time.Now()
	for _, b := range through {
		client := f.LocalClient(b)
		writers.Go(func() {
			for acked.Load() < int64(bytes) {
				switch _, err := client.Put(ctx, fill.Prefix+b.Hostname, value); {
				case err == nil:
					acked.Add(fill.LargeValue)
				case errors.Is(err, rpctypes.ErrNoSpace), ctx.Err() != nil:
					f.T.Errorf("after %d bytes: %v", acked.Load(), err)
					return
				}
			}
		})
	}
	writers.Wait()
	f.T.Logf("%d MiB took %v", bytes>>20, time.Since(began).Round(time.Second))
}

// modestLease is the lease of a modest client's lock.
const modestLease = 5 * time.Second

// leaseAmongLargeValues is modestLease only on an idle machine. The Go client renews that lease about 3 s before it
// expires, and the renewal waits behind the greedy writers' puts. On slow cards, those take nearly that long even when
// the machine is idle.
func leaseAmongLargeValues(limits testtier.Limits) time.Duration {
	if limits.Apply() {
		return modestLease
	}
	return fleet.Patience
}

// startModestClient holds a lock, and puts a small key eight times a second.
func startModestClient(f *fleet.Fleet, b *boards.Board, lease time.Duration) (stop func()) {
	t, client := f.T, f.LocalClient(b)
	t.Helper()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(lease.Seconds())))
	if err != nil {
		t.Fatal(err)
	}
	lock := concurrency.NewMutex(session, "lock/"+b.Hostname)
	if err := lock.Lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	var stopped atomic.Bool
	var writing sync.WaitGroup
	writing.Go(func() {
		puts, slowest := 0, time.Duration(0)
		for tick := time.Tick(125 * time.Millisecond); !stopped.Load(); puts++ {
			<-tick
			began := time.Now()
			put, err := client.Txn(t.Context()).If(lock.IsOwner()).Then(clientv3.OpPut("modest/"+b.Hostname, "")).Commit()
			if err == nil && !put.Succeeded {
				t.Errorf("the client on %s has lost its lock at %s; its slowest put took %v", b.Hostname,
					time.Now().Format(time.TimeOnly), max(slowest, time.Since(began)).Round(time.Millisecond))
				return
			}
			// A voter that restarts to defragment ends the calls under way.
			if errors.Is(err, rpctypes.ErrNoSpace) || errors.Is(err, rpctypes.ErrTooManyRequests) {
				t.Errorf("the client on %s is refused: %v", b.Hostname, err)
				return
			}
			slowest = max(slowest, time.Since(began))
		}
		t.Logf("%s: %d puts, the slowest %v", b.Hostname, puts, slowest.Round(time.Millisecond))
	})
	return func() { stopped.Store(true); writing.Wait() }
}
