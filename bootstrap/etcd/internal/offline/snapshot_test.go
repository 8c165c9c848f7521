package offline

import (
	"fmt"
	"path/filepath"
	"runtime"
	"testing"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
)

// A snapshot is read beside the running member, which has all names in memory already. A second copy of them made the
// kernel kill the member on a small board.
func TestReadingHistoryKeepsNoKeyNames(t *testing.T) {
	const count, nameBytes = 2000, 4000
	db, err := bolt.Open(filepath.Join(t.TempDir(), "db"), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	tx, err := db.Begin(true)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	keys, err := tx.CreateBucket(schema.Key.Name())
	for n := int64(0); err == nil && n < count; n++ {
		var record []byte
		if record, err = proto.Marshal(&mvccpb.KeyValue{Key: fmt.Appendf(nil, "%0*d", nameBytes, n)}); err == nil {
			err = keys.Put(mvcc.RevToBytes(mvcc.Revision{Main: 2 + n}, mvcc.NewRevBytes()), record)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	liveHeap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before := liveHeap()
	changed, err := changedBetween(keys, 1, 1+count)
	if kept := liveHeap() - before; kept > count*nameBytes/4 {
		t.Errorf("%d bytes are kept for names of %d bytes in all", kept, count*nameBytes)
	}
	if err != nil || len(changed) != count {
		t.Errorf("%d keys have changed, want %d: %v", len(changed), count, err)
	}
}
