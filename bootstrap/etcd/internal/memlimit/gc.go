package memlimit

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// garbageLimit is the most that a small heap grows for the sake of speed. More saves next to nothing.
const garbageLimit = 128 << 20

// GCPercent returns GOGC for a live heap that allocates so many bytes a second. An idle member keeps its heap small. A
// busy one aims at a collection in 4 s, with garbage of at most an eighth of the board's memory. Below half of the
// memory it may also double its heap, as plain etcd does.
func gcPercent(memory, live, rate int64) int {
	live = max(live, 4<<20) // Go scales its smallest heap by GOGC too
	idle := min(live*int64(SizingFor(memory).GCPercent)/100, memory/8)
	busy := max(min(garbageLimit, memory/8), min(live, memory/2-live))
	return int(max(max(idle, min(4*rate, busy))*100/live, 10))
}

// TuneGC sets GOGC after each garbage collection, and then calls collected.
func TuneGC(memory int64, collected func()) {
	heap := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	began := time.Now()
	last, allocated, rate := began, uint64(0), 0.0
	for {
		awaitCollection()
		metrics.Read(heap)
		// A mean over a second leaves out the burst of the start.
		if elapsed := time.Since(last); elapsed >= time.Second {
			if last != began {
				rate = float64(heap[2].Value.Uint64()-allocated) / elapsed.Seconds()
			}
			last, allocated = time.Now(), heap[2].Value.Uint64()
		}
		debug.SetGCPercent(gcPercent(memory, int64(heap[0].Value.Uint64()+heap[1].Value.Uint64()), int64(rate)))
		collected()
	}
}

func awaitCollection() {
	done := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(done chan struct{}) { close(done) }, done)
	<-done
}
