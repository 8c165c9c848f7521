package offline

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// TestRequestsOfVersion2AreLeftOut: etcd 3.4 and 3.5 write them to the end of the log at each start, and keys around
// them count.
func TestRequestsOfVersion2AreLeftOut(t *testing.T) {
	put := func(key string) []byte {
		data, err := proto.Marshal(&pb.InternalRaftRequest{ID: 7, Put: &pb.PutRequest{Key: []byte(key)}})
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	var publish []byte
	publish = protowire.AppendTag(publish, 1, protowire.VarintType)
	publish = protowire.AppendVarint(publish, 7)
	for i, text := range []string{"PUT", "/0/members/8e9e05c52164694d/attributes", `{"name":"default"}`} {
		publish = protowire.AppendTag(publish, protowire.Number(i+2), protowire.BytesType)
		publish = protowire.AppendString(publish, text)
	}
	dir := filepath.Join(t.TempDir(), "wal")
	w, err := wal.Create(zap.NewNop(), dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	var entries []*raftpb.Entry
	for i, data := range [][]byte{put("taken"), put("a"), publish, put("b")} {
		entries = append(entries, &raftpb.Entry{Type: raftpb.EntryNormal.Enum(), Term: new(uint64(1)),
			Index: new(uint64(i + 1)), Data: data})
	}
	if err := errors.Join(w.Save(&raftpb.HardState{Term: new(uint64(1)), Commit: new(uint64(4))}, entries),
		w.Close()); err != nil {
		t.Fatal(err)
	}
	tail, err := readTail(dir, 1)
	if err != nil || !slices.EqualFunc(tail, [][]byte{put("a"), put("b")}, bytes.Equal) {
		t.Errorf("%q, %v", tail, err)
	}
}
