package etcd

import (
	"os"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/datafile"
)

// TestLogIsBoundedByBytes: with a budget of 4 MiB, a follower that missed many small entries gets them from the log,
// and one that missed fewer large ones gets the database.
func TestLogIsBoundedByBytes(t *testing.T) {
	cs := members(t, 3, TLSFiles{})
	for i := range cs {
		cs[i].BoardMemory = 64 << 20
	}
	children, _ := spawnAll(t, cs)
	client, follower := dial(t, cs[0], cs[1]).c, children[2]
	needsDatabaseAfter := func(puts, bytes int) bool {
		if err := follower.Stop(soon(t)); err != nil {
			t.Fatal(err)
		}
		before, err := os.Open(DatabasePath(cs[2].Dir)) // open, so that its inode is not used again
		if err != nil {
			t.Fatal(err)
		}
		defer before.Close()
		var revision int64
		for range puts {
			eventually(t, "a put", func() bool {
				put, err := client.Put(soon(t), "key", strings.Repeat("x", bytes))
				if err == nil {
					revision = put.Header.Revision
				}
				return err == nil
			})
		}
		follower = spawn(t, restarted(cs[2]))
		own := dial(t, cs[2]).c
		eventually(t, "the follower has caught up", func() bool {
			got, err := own.Get(soon(t), "key", clientv3.WithSerializable(), clientv3.WithCountOnly())
			return err == nil && got.Header.Revision >= revision
		})
		old, errOld := before.Stat()
		now, errNow := os.Stat(before.Name())
		if errOld != nil || errNow != nil {
			t.Fatal(errOld, errNow)
		}
		return !os.SameFile(old, now)
	}
	if needsDatabaseAfter(150, 100) {
		t.Error("small entries were dropped from the log")
	}
	if !needsDatabaseAfter(40, 250_000) {
		t.Error("10 MB of entries were kept in the log")
	}

	// A start reads what follows the last raft snapshot.
	kill(t, children[0])
	snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), datadir.ToWALDir(cs[0].Dir))
	if err != nil {
		t.Fatal(err)
	}
	log, err := datafile.ReadLog(datadir.ToWALDir(cs[0].Dir))
	if behind := log.End.Index - snapshots[len(snapshots)-1].GetIndex(); err != nil || behind > 20 {
		t.Errorf("a start would read %d entries, %v", behind, err)
	}
}
