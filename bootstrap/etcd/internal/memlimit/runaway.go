package memlimit

import (
	"context"
	"runtime"
	"runtime/metrics"
	"time"

	"go.etcd.io/etcd/server/v3/storage/datadir"

	"muster/bootstrap/etcd/internal/datafile"
)

const (
	// baseMemory is what this process needs without any data.
	baseMemory  = 64 << 20
	memoryEvery = 100 * time.Millisecond
	// RunawayMessage are said of a database with pages that point at each other. bbolt's cursor goes round and round in
	// them, and etcd's index grows without end.
	RunawayMessage = "the database is damaged: reading it uses far more memory than expected for its size"
)

// StartMemory is how many bytes of memory a start with a data directory can need beyond baseMemory. The log is read as
// a whole. The smallest entry of the database, 44 bytes, becomes some 170 in etcd's index (v3.7.5
// storage/mvcc/key_index.go). An error means that nobody knows: then no start may be ended for its memory.
func StartMemory(dir string) (int64, error) {
	size, err := datafile.FileSize(datadir.ToBackendFileName(dir))
	if err != nil {
		return 0, err
	}
	log, err := datafile.LogSize(dir)
	return 8*size + 2*log, err
}

// WatchRunaway calls outgrown if this process holds more than most bytes beyond baseMemory before ctx ends.
func WatchRunaway(ctx context.Context, most int64, outgrown func(why string)) {
	most += baseMemory
	go func() {
		tick := time.NewTicker(memoryEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if memoryHeld() <= most {
				continue
			}
			runtime.GC() // much of it may be garbage
			if ctx.Err() == nil && memoryHeld() > most {
				outgrown(RunawayMessage)
				return
			}
		}
	}()
}

// memoryHeld is how many bytes the heap and the stacks of this process take.
func memoryHeld() int64 {
	held := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(held)
	return int64(held[0].Value.Uint64() + held[1].Value.Uint64())
}
