package datafile

import (
	"cmp"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/etcdtest"
)

func TestTermsOfALog(t *testing.T) {
	position := func(term, index uint64) bootstrap.LogPosition { return bootstrap.LogPosition{Term: term, Index: index} }
	late := bootstrap.SkipTerm(0, 5)
	for _, tt := range []struct {
		name     string
		entries  []bootstrap.LogPosition
		snapshot bootstrap.LogPosition
		commit   bootstrap.LogPosition
		branches []bootstrap.Branch
	}{
		{"the commit has the term of its entry",
			[]bootstrap.LogPosition{position(1, 1), position(2, 2), position(3, 3)}, bootstrap.LogPosition{},
			position(2, 2), nil},
		{"an era overwrites a tail",
			[]bootstrap.LogPosition{position(1, 1), position(2, 2), position(2, 3), position(late, 2)},
			bootstrap.LogPosition{},
			position(late, 2), []bootstrap.Branch{{Era: 5, From: position(1, 1)}}},
		{"a snapshot hides where the era began",
			[]bootstrap.LogPosition{position(1, 1), position(late, 91)}, position(late, 90),
			position(late, 90), nil},
	} {
		var end logEnd
		for _, e := range tt.entries {
			end.entry = e
			end.extend(e)
		}
		end.sawSnapshot(tt.snapshot.Index, tt.snapshot.Term)
		h := Log{End: end.position(), last: end.last(), terms: end}.History(tt.commit.Index)
		if h.Commit != tt.commit || !slices.Equal(h.Branches, tt.branches) {
			t.Errorf("%s: %+v", tt.name, h)
		}
	}
}

func TestLogEnd(t *testing.T) {
	for _, row := range []struct {
		name string
		add  func(t *testing.T, w *wal.WAL)
		want bootstrap.LogPosition
		last bootstrap.LogPosition // zero: the same
	}{
		{"no entry", func(*testing.T, *wal.WAL) {}, bootstrap.LogPosition{}, bootstrap.LogPosition{}},
		{"entries", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 7)...)
		}, bootstrap.LogPosition{Term: 2, Index: 7}, bootstrap.LogPosition{}},
		{"a vote in a later term", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 7)...)
			etcdtest.Save(t, w, etcdtest.HardState(9, 4))
		}, bootstrap.LogPosition{Term: 9, Index: 7}, bootstrap.LogPosition{Term: 2, Index: 7}},
		{"an overwritten tail", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 70)...)
			etcdtest.Save(t, w, etcdtest.HardState(3, 4), etcdtest.Entries(3, 5, 6)...)
		}, bootstrap.LogPosition{Term: 3, Index: 6}, bootstrap.LogPosition{}},
		{"a snapshot of what is here", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 7), etcdtest.Entries(2, 1, 7)...)
			snapshot(t, w, 2, 5)
		}, bootstrap.LogPosition{Term: 2, Index: 7}, bootstrap.LogPosition{}},
		{"a snapshot from the leader", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 7)...)
			snapshot(t, w, 3, 100)
			etcdtest.Save(t, w, etcdtest.HardState(4, 100))
		}, bootstrap.LogPosition{Term: 4, Index: 100}, bootstrap.LogPosition{Term: 3, Index: 100}},
		{"a file that was just begun", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), &raftpb.Entry{Term: new(uint64(2)), Index: new(uint64(1)),
				Data: make([]byte, wal.SegmentSizeBytes)})
		}, bootstrap.LogPosition{Term: 2, Index: 1}, bootstrap.LogPosition{}},
		{"and entries behind it", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 7)...)
			snapshot(t, w, 3, 100)
			etcdtest.Save(t, w, etcdtest.HardState(4, 100), etcdtest.Entries(4, 101, 103)...)
		}, bootstrap.LogPosition{Term: 4, Index: 103}, bootstrap.LogPosition{}},
		{"a snapshot that was cut off before it counted", func(t *testing.T, w *wal.WAL) {
			etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 7)...)
			snapshot(t, w, 3, 100)
		}, bootstrap.LogPosition{Term: 2, Index: 7}, bootstrap.LogPosition{}},
	} {
		t.Run(row.name, func(t *testing.T) {
			dir := etcdtest.WriteLog(t, func(w *wal.WAL) { row.add(t, w) })
			// A log that begins with a snapshot has a database beside it, which is not here.
			log, err := ReadLog(datadir.ToWALDir(dir))
			if err != nil || log.Damage != "" || log.End != row.want {
				t.Errorf("the log ends at %v, want %v (%+v, %v)", log.End, row.want, log, err)
			}
			last := cmp.Or(row.last, row.want)
			if got, err := LastEntry(dir); err != nil || got != last {
				t.Errorf("the last entry is %v, want %v (%v)", got, last, err)
			}
		})
	}
}

func snapshot(t *testing.T, w *wal.WAL, term, index uint64) {
	t.Helper()
	if err := w.SaveSnapshot(&walpb.Snapshot{Term: &term, Index: &index,
		ConfState: &raftpb.ConfState{Voters: []uint64{1}}}); err != nil {
		t.Fatal(err)
	}
}

func TestUnsureWrites(t *testing.T) {
	key := []byte("key")
	put := &etcdserverpb.InternalRaftRequest{Put: &etcdserverpb.PutRequest{Key: key}}
	remove := &etcdserverpb.InternalRaftRequest{DeleteRange: &etcdserverpb.DeleteRangeRequest{Key: key}}
	txn := &etcdserverpb.InternalRaftRequest{Txn: &etcdserverpb.TxnRequest{}}
	alarm := &etcdserverpb.InternalRaftRequest{Alarm: &etcdserverpb.AlarmRequest{}}
	type log = []*etcdserverpb.InternalRaftRequest
	for _, tt := range []struct {
		name                  string
		log                   log
		commit, applied, want uint64
	}{
		{"all is committed", log{put, put}, 2, 0, 0},
		{"the database knows more than the log", log{put, put}, 1, 2, 0},
		{"a put in flight", log{put, put, alarm}, 1, 1, 2},
		{"a delete in flight", log{put, remove}, 1, 1, 2},
		{"a transaction in flight", log{put, put, txn}, 1, 1, 3},
		{"no key in flight", log{put, alarm}, 1, 1, 0},
	} {
		dir := etcdtest.WriteLog(t, func(w *wal.WAL) {
			all := etcdtest.Entries(2, 1, uint64(len(tt.log)))
			for i, r := range tt.log {
				var err error
				if all[i].Data, err = proto.Marshal(r); err != nil {
					t.Fatal(err)
				}
			}
			etcdtest.Save(t, w, etcdtest.HardState(2, tt.commit), all...)
		})
		read, err := ReadLog(datadir.ToWALDir(dir))
		if got := read.History(tt.applied).Unsure; err != nil || got.Index != tt.want {
			t.Errorf("%s: the last unsure write is %v, want entry %d (%v)", tt.name, got, tt.want, err)
		}
	}
}
