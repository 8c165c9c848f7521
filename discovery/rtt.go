package discovery

import (
	"slices"
	"sync"
	"time"
)

const (
	// rttsKept is how many round-trip times are stored per node: half a minute's worth in a fleet of four boards.
	rttsKept = 9
	// rttsNeeded is the minimum number of samples for a median.
	rttsNeeded = 3
	// missesNeeded is how many UDP probes in a row must fail before UDP counts as blocked. A busy network loses one now
	// and then, and in a fleet of 24 boards each board is probed twice a minute.
	missesNeeded = 3
)

// rtts stores the recent round-trip times of each node.
type rtts struct {
	mu   sync.Mutex
	last map[string][]time.Duration // by node name, newest last
	mute map[string]int             // by node name: probes in a row that were answered only over TCP
}

func newRTTs() *rtts {
	return &rtts{last: make(map[string][]time.Duration), mute: make(map[string]int)}
}

// lost records that a node answered a probe over TCP but not over UDP.
func (t *rtts) lost(node string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.mute) < maxEntries || t.mute[node] > 0 {
		t.mute[node]++
	}
}

// echoed records that a node answered a datagram, without a time.
func (t *rtts) echoed(node string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.mute, node)
}

// isLost reports whether UDP to or from a node is blocked.
func (t *rtts) isLost(node string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.mute[node] >= missesNeeded
}

// add records a round-trip time. Nodes beyond maxEntries are ignored.
func (t *rtts) add(node string, d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.mute, node)
	kept, known := t.last[node]
	if !known && len(t.last) >= maxEntries {
		return
	}
	if len(kept) == rttsKept {
		kept = slices.Delete(kept, 0, 1)
	}
	t.last[node] = append(kept, d)
}

// of returns the median of a node's recent round-trip times, or false while there are too few.
func (t *rtts) of(node string) (time.Duration, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	kept := t.last[node]
	if len(kept) < rttsNeeded {
		return 0, false
	}
	sorted := slices.Sorted(slices.Values(kept))
	return sorted[len(sorted)/2], true
}

func (t *rtts) forget(node string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.last, node)
	delete(t.mute, node)
}
