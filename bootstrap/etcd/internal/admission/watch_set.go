package admission

import (
	"maps"
	"math/bits"
	"slices"
	"sync"
)

// fewWatches of one key are not worth a report to the other members.
const fewWatches = 4

// keyRange is a range as a request spells it.
type keyRange struct{ key, end string }

func (r keyRange) contains(key []byte) bool {
	if r.end == "" {
		return string(key) == r.key
	}
	return string(key) >= r.key && (r.end == openEnd || string(key) < r.end)
}

// watchSet counts the member's watches.
type watchSet struct {
	quota clientLimit

	mu      sync.Mutex
	ranges  map[keyRange]int64 // a watch of a single key gets one event at most from each write
	overlap int64
	changed bool // since overlap was computed
}

func (s *watchSet) add(c client, r keyRange) bool {
	if !s.quota.take(c, 1) {
		return false
	}
	s.count(r, 1)
	return true
}

func (s *watchSet) remove(c client, r keyRange) {
	s.quota.give(c, 1)
	s.count(r, -1)
}

func (s *watchSet) count(r keyRange, n int64) {
	if r.end != openEnd && r.end <= r.key {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed = true; s.ranges == nil {
		s.ranges = map[keyRange]int64{}
	}
	if s.ranges[r] += n; s.ranges[r] == 0 {
		delete(s.ranges, r)
	}
}

// fanOut returns the most watches that cover one key, rounded up to a power of two; 0 for a few.
func (s *watchSet) fanOut() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed {
		s.overlap, s.changed = deepestOverlap(s.ranges), false
	}
	if s.overlap <= fewWatches {
		return 0
	}
	return 1 << bits.Len64(uint64(s.overlap-1))
}

func deepestOverlap(ranges map[keyRange]int64) (deepest int64) {
	steps := map[string]int64{}
	for r, n := range ranges {
		if steps[r.key] += n; r.end != openEnd {
			steps[r.end] -= n
		}
	}
	var depth int64
	for _, key := range slices.Sorted(maps.Keys(steps)) {
		depth += steps[key]
		deepest = max(deepest, depth)
	}
	return deepest
}
