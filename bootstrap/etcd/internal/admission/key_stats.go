package admission

import (
	"maps"
	"math/bits"
	"sort"

	"go.etcd.io/etcd/server/v3/storage/mvcc"

	"muster/bootstrap"
)

// histogram counts sizes by their power of two.
type histogram [24]struct{ count, bytes, largest int64 }

func (h *histogram) add(size int) {
	class := &h[min(bits.Len(uint(size)), len(h)-1)]
	class.count++
	class.bytes += int64(size)
	class.largest = max(class.largest, int64(size))
}

// sumLargest returns an upper bound of the sum of any n sizes.
func (h *histogram) sumLargest(n int64) (bytes int64) {
	for i := len(h) - 1; i >= 0 && n > 0; i-- {
		bytes += min(h[i].bytes, min(n, h[i].count)*h[i].largest)
		n -= h[i].count
	}
	return bytes
}

// sumSmallest returns about the sum of the n smallest sizes.
func (h *histogram) sumSmallest(n int64) (bytes int64) {
	for i := 0; i < len(h) && n > 0; i++ {
		bytes += h[i].bytes / max(h[i].count, 1) * min(n, h[i].count)
		n -= h[i].count
	}
	return bytes
}

// sizes describes all records of the database, so it holds for reads at any revision.
type sizes struct {
	records, names histogram
	keys           int64 // at least the number of different keys
}

// keyOverhead is what one key of a response takes beyond its name and value: the message, its revision in the index's
// answer, and its framing.
const keyOverhead = 200

// responseMemory returns the memory for a response with so many keys and bytes. etcd copies all keys and values out of
// the database and then encodes them, so it holds them twice.
func responseMemory(keys, bytes int64) int64 { return 2*bytes + keys*keyOverhead }

// span returns the least and the most memory for a response with n keys.
func (s *sizes) span(n int64, namesOnly bool) (least, most int64) {
	h := &s.records
	if n = min(n, s.keys); namesOnly {
		h = &s.names
	}
	return responseMemory(n, h.sumSmallest(n)), responseMemory(n, h.sumLargest(n))
}

// step returns how many keys certainly fit into so much memory, and at least 1. s may be nil.
func (s *sizes) step(memory int64, namesOnly bool) int64 {
	if s == nil {
		return 1
	}
	return 1 + int64(sort.Search(int(memory/keyOverhead), func(i int) bool {
		_, most := s.span(int64(i)+2, namesOnly)
		return most > memory
	}))
}

// trackedLeases is how many leases the statistics track before they drop those with few keys.
const trackedLeases = 1 << 14

// keyStats counts and sizes the records up to a position.
type keyStats struct {
	sizes
	// The revisions of the last compaction that had begun before the count, and of the last that had ended.
	compacted, finished int64

	next      mvcc.Revision
	revisions int64
	live      int64 // keys that are not deleted
	// The bytes of all keys in the index, and of the deleted ones.
	index, deleted int64
	// The bytes of all records, and of those that no compaction has reached.
	bytes, recent int64
	// leased counts the puts with each lease. Keys that were rewritten or deleted since make that too many.
	leased map[int64]int64
}

func newKeyStats(compacted, finished int64) *keyStats {
	return &keyStats{compacted: compacted, finished: finished, leased: map[int64]int64{}}
}

func (c *keyStats) add(r record) {
	c.records.add(len(r.encoded))
	// A compaction leaves one record of each key.
	if c.revisions++; r.version == 1 || r.at.Main <= c.compacted {
		c.keys++
		c.names.add(len(r.key))
	}
	// An unfinished compaction has left more records than keys. Too many are safe for sizes, but not for refusing
	// writes.
	if r.version == 1 || r.at.Main <= c.finished {
		c.live, c.index = c.live+1, c.index+bootstrap.IndexMemory(len(r.key))
	}
	if r.deleted {
		c.live, c.deleted = c.live-1, c.deleted+bootstrap.IndexMemory(len(r.key))
	}
	if c.bytes += int64(len(r.encoded)); r.at.Main > c.finished {
		c.recent += int64(len(r.encoded))
	}
	if r.lease == 0 {
		return
	}
	if c.leased[r.lease]++; len(c.leased) > trackedLeases {
		for few := int64(1); len(c.leased) > trackedLeases/2; few *= 2 {
			maps.DeleteFunc(c.leased, func(_, puts int64) bool { return puts <= few })
		}
	}
}

// load returns the keys and revisions. A compaction under way can have left a key's deletion without its creation.
func (c *keyStats) load() bootstrap.Load {
	return bootstrap.Load{Keys: c.index / bootstrap.KeyMemory, DeletedKeys: min(c.deleted, c.index) / bootstrap.KeyMemory,
		Revisions: c.revisions, OldRevisions: c.revisions - max(c.live, 0)}
}

// hasHistory reports whether a compaction could free more than a sixteenth of the bytes, apart from deleted keys.
func (c *keyStats) hasHistory() bool { return c.recent > c.bytes/16 }
