package etcdtest

import (
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// WriteLog is a log that etcd's own package wrote. f adds to it.
func WriteLog(t *testing.T, f func(w *wal.WAL)) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "etcd")
	if err := os.MkdirAll(datadir.ToMemberDir(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	ids, err := proto.Marshal(&etcdserverpb.Metadata{NodeID: new(uint64(1)), ClusterID: new(uint64(2))})
	if err != nil {
		t.Fatal(err)
	}
	w, err := wal.Create(zap.NewNop(), datadir.ToWALDir(dir), ids)
	if err != nil {
		t.Fatal(err)
	}
	f(w)
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Entries are those of one term, from first to last.
func Entries(term, first, last uint64) (list []*raftpb.Entry) {
	for i := first; i <= last; i++ {
		list = append(list, &raftpb.Entry{Term: &term, Index: &i, Data: []byte("data of an entry")})
	}
	return list
}

// HardState returns a state with a vote for member 1.
func HardState(term, commit uint64) *raftpb.HardState {
	vote := uint64(1)
	return &raftpb.HardState{Term: &term, Vote: &vote, Commit: &commit}
}

// Save appends a state and entries to a log.
func Save(t *testing.T, w *wal.WAL, s *raftpb.HardState, list ...*raftpb.Entry) {
	t.Helper()
	if err := w.Save(s, list); err != nil {
		t.Fatal(err)
	}
}
