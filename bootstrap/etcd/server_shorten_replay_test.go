package etcd

import (
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/datafile"
)

// TestLongLogIsNotReplayed: a member with ample memory leaves 28 MB of entries after its last raft snapshot, and starts
// again on a small board.
func TestLongLogIsNotReplayed(t *testing.T) {
	const puts, bytes = 40, 700_000
	cs := members(t, 1, TLSFiles{})
	cs[0].BoardMemory = 64 << 30
	children, _ := spawnAll(t, cs)
	client := dial(t, cs...).c
	for n := range puts {
		put, err := client.Put(soon(t), "key", strings.Repeat("x", bytes))
		if err == nil && n%10 == 0 {
			_, err = client.Compact(soon(t), put.Header.Revision, clientv3.WithCompactPhysical())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if _, err := client.Put(soon(t), "key", "last"); err != nil {
		t.Fatal(err)
	}
	kill(t, children[0])
	before, err := datafile.ReadApplied(DatabasePath(cs[0].Dir))
	if err != nil {
		t.Fatal(err)
	}

	small := restarted(cs[0])
	small.BoardMemory = 128 << 20
	children, _ = spawnAll(t, []Config{small})
	got, err := dial(t, small).c.Get(soon(t), "key")
	if err != nil || string(got.Kvs[0].Value) != "last" || got.Kvs[0].Version != puts+1 {
		t.Fatalf("the key after the start: %.100v, %v", got, err)
	}
	kill(t, children[0])
	snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), datadir.ToWALDir(small.Dir))
	first := slices.IndexFunc(snapshots, func(s *walpb.Snapshot) bool { return s.GetIndex() > 0 })
	if err != nil || first < 0 || snapshots[first].GetIndex() != before.Index {
		t.Errorf("the start did not begin at entry %d: the snapshots are %v, %v", before.Index, snapshots, err)
	}
}
