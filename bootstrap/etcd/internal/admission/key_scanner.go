package admission

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"muster/bootstrap"
)

// leaseRecheck is the least time between two counts of the keys of leases that seem full.
const leaseRecheck = 5 * time.Second

// keyScanner keeps the statistics up to date. It reads each new record once, and all records after a compaction.
type keyScanner struct {
	store   *store
	quota   int64        // 0: etcd alone watches it
	weakest func() int64 // the memory of the weakest member
	wake    chan struct{}
	tried   chan struct{} // closed when the first count has ended or failed

	mu    sync.Mutex
	stats *keyStats       // nil until the first count has ended
	file  backend.Backend // that the scanner has counted

	latest atomic.Pointer[appliedSizes]
	usage  atomic.Pointer[usage]
}

// appliedSizes includes all entries of the raft log up to an index.
type appliedSizes struct {
	sizes
	position
}

// usage counts the keys, revisions and leases. It lags by a second or two.
type usage struct {
	bootstrap.Load // without the member's own clients
	fullLeases     map[int64]bool
	finished       int64 // the revision of the last compaction that has ended
	filled         bool  // live data fills the quota

	at            position
	taken         time.Time
	settled       bool // nothing changes until the next entry is applied
	leasesChecked time.Time
}

func startKeyScanner(s *store, quota int64, weakest func() int64) *keyScanner {
	t := &keyScanner{store: s, quota: quota, weakest: weakest, wake: make(chan struct{}, 1), tried: make(chan struct{})}
	go func() {
		_ = t.update()
		close(t.tried)
		for {
			select {
			case <-t.wake:
				_ = t.update() // the server stops, or etcd will meet the same damaged record
			case <-s.server.StoppingNotify():
				return
			}
		}
	}()
	return t
}

// awaitFirstScan waits until the first count has ended. If that has failed, there are still no statistics.
func (t *keyScanner) awaitFirstScan(ctx context.Context) error {
	select {
	case <-t.tried:
		return nil
	case <-ctx.Done():
		return contextError(ctx)
	}
}

// refresh has the statistics and the usage updated in the background.
func (t *keyScanner) refresh() {
	if s := t.usage.Load(); s != nil && s.settled && s.at == t.store.position() && !t.mayHaveFilled(s) {
		return
	}
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// mayHaveFilled reports whether the usage must be checked again, although no entry was applied since. The bytes in use
// follow an entry only with its commit, and a reader can end at any time.
func (t *keyScanner) mayHaveFilled(s *usage) bool {
	return !s.filled && time.Since(s.taken) >= time.Second && t.aboveQuota()
}

// aboveQuota reports whether the bytes in use reach the quota, and no alarm stands.
func (t *keyScanner) aboveQuota() bool {
	s := t.store.server
	return t.quota > 0 && s.Backend().SizeInUse() >= t.quota && len(s.Alarms()) == 0
}

// sizes returns the present sizes, or nil if the scanner is far behind.
func (t *keyScanner) sizes() *sizes {
	now := t.store.position()
	for pages := 0; ; pages++ {
		switch s := t.latest.Load(); {
		case s != nil && s.file == now.file && s.applied >= now.applied:
			return &s.sizes
		case s == nil || s.file != now.file || pages == 8:
			t.refresh()
			return nil
		}
		if _, err := t.advance(); err != nil {
			return nil
		}
	}
}

// advance adds a page to the statistics, and publishes their sizes if no more follow.
func (t *keyScanner) advance() (more bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.store.position()
	if more, err = t.countPage(t.stats); !more && err == nil && now.file == t.file {
		t.latest.Store(&appliedSizes{t.stats.sizes, now})
	}
	return more, err
}

func (t *keyScanner) countPage(c *keyStats) (more bool, err error) {
	c.next, more, err = t.store.records(c.next, math.MaxInt64-1, func(r record) bool {
		c.add(r)
		return true
	})
	return more, err
}

func (t *keyScanner) update() error {
	var now usage
	if before := t.usage.Load(); before != nil {
		now = *before
	}
	now.at, now.taken = t.store.position(), time.Now()
	var finished, leases int64
	err := t.store.view(func(tx backend.UnsafeReader) error {
		finished, _ = mvcc.UnsafeReadFinishedCompact(tx)
		return tx.UnsafeForEach(schema.Lease, func(_, _ []byte) error { leases++; return nil })
	})
	// The old statistics remain an upper bound while a compaction runs.
	compacted := max(t.store.compacted(), 0)
	if now.settled = finished >= compacted; err == nil && (t.file != now.at.file || finished > t.stats.finished) {
		err = t.recount(newKeyStats(compacted, finished), now.at.file)
	}
	for more := true; more && err == nil; {
		more, err = t.advance()
	}
	if err != nil {
		return err
	}
	var suspects []int64
	t.mu.Lock()
	memory := t.weakest()
	now.Load = t.stats.load()
	now.Leases, now.finished = leases, finished
	compact := now.settled && !t.stats.hasHistory()
	for id, puts := range t.stats.leased {
		if atMost := puts*LeasedKeyMemory(0) + changeMemory(0, t.stats.names.sumLargest(puts), 0); fillsLease(atMost,
			memory) {
			suspects = append(suspects, id)
		}
	}
	t.mu.Unlock()
	now.filled = compact && t.fillsQuota()
	switch {
	case len(suspects) == 0:
		now.fullLeases = nil
	case time.Since(now.leasesChecked) >= leaseRecheck:
		now.fullLeases, now.leasesChecked = t.fullLeases(suspects, memory), time.Now()
	default:
		now.settled = false
	}
	t.usage.Store(&now)
	return nil
}

// fillsQuota reports whether the bytes in use reach the quota. bbolt counts freed pages only two commits later, and not
// at all while another transaction than etcd's own reads, such as a snapshot's (etcd v3.7.5
// server/storage/backend/backend.go, begin).
func (t *keyScanner) fillsQuota() (fills bool) {
	s := t.store.server
	if !t.aboveQuota() {
		return false
	}
	_ = t.store.whileOpen(func() error {
		s.KV().Commit()
		s.KV().Commit()
		fills = s.Backend().SizeInUse() >= t.quota && s.Backend().OpenReadTxN() <= 1
		return nil
	})
	return fills
}

func (t *keyScanner) recount(c *keyStats, file backend.Backend) (err error) {
	for more := true; more; {
		if more, err = t.countPage(c); err != nil {
			return err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stats, t.file = c, file
	return nil
}

// fullLeases asks etcd for the real number of keys of some leases, and corrects the statistics.
func (t *keyScanner) fullLeases(suspects []int64, memory int64) map[int64]bool {
	s, full := t.store.server, map[int64]bool{}
	ctx, cancel := context.WithTimeout(context.Background(), leaseRecheck)
	defer cancel()
	for _, id := range suspects {
		counted := t.leasedKeys(id)
		var found *pb.LeaseTimeToLiveResponse
		err := t.store.whileOpen(func() (err error) {
			found, err = s.LeaseTimeToLive(s.AuthStore().WithRoot(ctx), &pb.LeaseTimeToLiveRequest{ID: id, Keys: true})
			return err
		})
		if err != nil && !errors.Is(err, lease.ErrLeaseNotFound) {
			// Keep the result of the last check. The statistics alone would also refuse a lease whose one key is
			// rewritten all day.
			if before := t.usage.Load(); before != nil {
				full[id] = before.fullLeases[id]
			}
			continue
		}
		var taken int64
		for _, name := range found.GetKeys() {
			taken += LeasedKeyMemory(len(name))
		}
		full[id] = fillsLease(taken, memory)
		t.mu.Lock()
		t.stats.leased[id] += int64(len(found.GetKeys())) - counted
		t.mu.Unlock()
	}
	return full
}

// leasedKeys returns about the most keys that a lease has.
func (t *keyScanner) leasedKeys(id int64) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stats == nil {
		return 0
	}
	return t.stats.leased[id]
}
