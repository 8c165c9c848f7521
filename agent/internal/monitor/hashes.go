package monitor

import (
	"context"
	"slices"
	"sync"
	"time"

	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// The pause between two comparisons doubles from hashFirst to hashMax, because each reads every member's database.
const (
	hashFirst = time.Second
	hashMax   = 30 * time.Second
)

// HashTarget says whose hashes to read. Without members nothing is read.
type HashTarget struct {
	Cluster string
	Members []bootstrap.Member
	Files   etcd.TLSFiles
	Serving int // how many other members work; a change is a reason to compare again at once
}

func (t HashTarget) equal(o HashTarget) bool {
	return len(t.Members)+len(o.Members) == 0 ||
		t.Cluster == o.Cluster && t.Files == o.Files && t.Serving == o.Serving && slices.Equal(t.Members, o.Members)
}

// Hashes compares the members' data. The last comparison outlives its target: it is the reason why an odd member stays
// stopped.
type Hashes struct {
	mu     sync.Mutex
	target HashTarget
	last   bootstrap.Comparison
	abort  context.CancelFunc // cancels the comparison in progress

	retarget wake.Signal
	changed  wake.Signal
}

// newHashes returns a reader without a target. changed fires after each comparison.
func newHashes(changed wake.Signal) *Hashes {
	return &Hashes{retarget: wake.New(), changed: changed, abort: func() {}}
}

// SetTarget sets the members to compare.
func (h *Hashes) SetTarget(t HashTarget) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.target.equal(t) {
		h.target = t
		h.abort()
		h.retarget.Send()
	}
}

// Read returns the last comparison.
func (h *Hashes) Read() bootstrap.Comparison {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.last
}

// Run compares until ctx ends.
func (h *Hashes) Run(ctx context.Context) {
	var again <-chan time.Time
	pause := hashFirst
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.retarget:
			pause = hashFirst
		case <-again:
			pause = min(2*pause, hashMax)
		}
		if again = nil; h.compare(ctx) {
			again = time.After(pause)
		}
	}
}

// compare compares once, and reports whether there is a target.
func (h *Hashes) compare(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	h.mu.Lock()
	t := h.target
	h.abort = cancel
	h.mu.Unlock()
	if len(t.Members) == 0 {
		return false
	}
	c, err := etcd.Compare(ctx, t.Cluster, t.Members, t.Files)
	h.mu.Lock()
	defer h.mu.Unlock()
	if err == nil && ctx.Err() == nil {
		h.last = c
		h.changed.Send()
	}
	return true
}
