package discovery

import (
	"slices"
	"sync"
	"time"
)

const (
	// rttsKept is how many of a node's last answers are remembered: in a fleet of
	// four boards those of half a minute.
	rttsKept = 9
	// rttsNeeded is how many there must be before anything is said.
	rttsNeeded = 3
	// missesNeeded is how many probes in a row must go unanswered by datagram before those count as blocked. A busy
	// network loses one now and then, and in a fleet of 24 boards each board is probed twice a minute.
	missesNeeded = 3
)

// trips remembers how fast each node answered lately.
type rtts struct {
	mu   sync.Mutex
	last map[string][]time.Duration // by the node's name, newest last
	mute map[string]int             // by the node's name, how many of its last answers came by TCP alone
}

func newRTTs() *rtts {
	return &rtts{last: make(map[string][]time.Duration), mute: make(map[string]int)}
}

// lost notes that a node answered a probe by TCP and not by datagram.
func (t *rtts) lost(node string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.mute) < maxEntries || t.mute[node] > 0 {
		t.mute[node]++
	}
}

// isLost tells whether datagrams to a node or from it are blocked.
func (t *rtts) isLost(node string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.mute[node] >= missesNeeded
}

// add takes an answer. Nodes beyond maxEntries are not remembered.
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

// of is the median of a node's last answers, false while there are too few.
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
