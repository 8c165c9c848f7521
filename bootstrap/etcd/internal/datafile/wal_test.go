package datafile

import (
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// FuzzLog looks for logs that end the reader, or that it takes for whole without knowing whose they are. Databases are
// read in a subprocess, because bbolt may end its process.
func FuzzLog(f *testing.F) {
	dir := filepath.Join(f.TempDir(), "wal")
	id, err := proto.Marshal(&etcdserverpb.Metadata{NodeID: new(uint64(7)), ClusterID: new(uint64(9))})
	if err != nil {
		f.Fatal(err)
	}
	w, err := wal.Create(zap.NewNop(), dir, id)
	if err != nil {
		f.Fatal(err)
	}
	entries := []*raftpb.Entry{{Term: new(uint64(1)), Index: new(uint64(1))}, {Term: new(uint64(2)),
		Index: new(uint64(2)), Data: []byte("value")}}
	if err := w.Save(&raftpb.HardState{Term: new(uint64(2)), Commit: new(uint64(2))}, entries); err != nil {
		f.Fatal(err)
	}
	if err := w.Close(); err != nil {
		f.Fatal(err)
	}
	names, err := LogFiles(dir)
	if err != nil || len(names) != 1 {
		f.Fatal(names, err)
	}
	text, err := os.ReadFile(filepath.Join(dir, names[0]))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text[:4096])
	f.Fuzz(func(t *testing.T, text []byte) {
		at := t.TempDir()
		if err := os.WriteFile(filepath.Join(at, names[0]), text, 0o600); err != nil {
			t.Fatal(err)
		}
		l, err := ReadLog(at)
		if err != nil || !l.Exists || l.Damage == "" && (l.Member == "" || l.Cluster == "") {
			t.Fatalf("%+v, %v", l, err)
		}
	})
}
