package adopt

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
)

// TestCut: where the log of a converted member begins. Letters are the entries from index 1 on: p a put, 2 a request of
// the v2 API, m a change of members, - an empty one, and a blank one that the log no longer has.
func TestCut(t *testing.T) {
	kinds := map[rune][]byte{'p': {0x22, 0}, '2': {0x12, 3, 'P', 'U', 'T'}, 'm': {0x08, 1}}
	for name, c := range map[string]struct {
		log                     string
		snapshot, taken, commit uint64
		listed                  bool
		want                    string // the index of the beginning and the entries behind it, or the error
	}{
		"all was taken in":                     {"mm-22p", 0, 6, 6, true, "6 "},
		"never written":                        {"mm-22", 0, 0, 5, true, "5 "},
		"a restart after the last write":       {"mp-2", 0, 2, 4, true, "4 "},
		"a v2 request behind a put":            {"mpp2p", 0, 2, 5, true, "2 p-p"},
		"not known to be committed":            {"mp22", 0, 2, 3, true, "3 -"},
		"a change that the database lacks":     {"mpm", 0, 2, 3, false, "2 m"},
		"the leader has sent a snapshot":       {"mp   p", 5, 5, 6, true, "5 p"},
		"the database is behind it":            {"mp   p", 5, 2, 6, true, "behind its snapshot"},
		"the log is shorter than the database": {"mp", 0, 3, 3, true, "the raft log ends at entry 2"},
		"a gap":                                {"mp p", 0, 2, 4, true, "entry 3 is missing"},
	} {
		l := &stockLog{state: &raftpb.HardState{Commit: &c.commit}, snapshots: []bootstrap.LogPosition{{Index: c.snapshot}}}
		for i, kind := range c.log {
			e := &raftpb.Entry{Index: new(uint64(i + 1)), Data: kinds[kind]}
			if kind == 'm' {
				e.Type = raftpb.EntryConfChange.Enum()
			}
			if l.last.Index = e.GetIndex(); kind != ' ' && e.GetIndex() >= c.taken {
				l.tail = append(l.tail, e)
			}
		}
		begin, tail, err := l.cut(c.taken, c.commit, c.listed)
		got := fmt.Sprint(begin.Index, " ")
		for _, e := range tail {
			kind := '-'
			for letter, data := range kinds {
				if string(data) == string(e.GetData()) {
					kind = letter
				}
			}
			got += string(kind)
		}
		if err == nil && got != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %q, %v, want %q", name, got, err, c.want)
		}
	}
}

// TestOvertaken: member 1 voted for member 2 in term 2, and has one entry. Its original may start again until the copy
// has promised something to another member.
func TestOvertaken(t *testing.T) {
	state := func(term, vote uint64) *raftpb.HardState { return &raftpb.HardState{Term: &term, Vote: &vote} }
	entry := func(term, index uint64) []*raftpb.Entry { return []*raftpb.Entry{{Term: &term, Index: &index}} }
	write := func(then func(*wal.WAL) error) string {
		dir := t.TempDir()
		ids, _ := proto.Marshal(&pb.Metadata{NodeID: new(uint64(1)), ClusterID: new(uint64(9))})
		w, err := wal.Create(zap.NewNop(), datadir.ToWALDir(dir), ids)
		if err == nil {
			err = errors.Join(w.Save(state(2, 2), entry(2, 1)), then(w), w.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		return dir
	}
	nothing := func(*wal.WAL) error { return nil }
	original := Source{Log: filepath.Join(write(nothing), "member", "wal")}
	for name, c := range map[string]struct {
		then func(*wal.WAL) error
		want bool
	}{
		"nothing":               {nothing, false},
		"it stood for election": {func(w *wal.WAL) error { return w.Save(state(3, 1), nil) }, false},
		"it voted, in a term that is over": {func(w *wal.WAL) error {
			return errors.Join(w.Save(state(3, 3), nil), w.Save(state(4, 0), nil))
		}, true},
		"it took an entry":          {func(w *wal.WAL) error { return w.Save(state(2, 2), entry(2, 2)) }, true},
		"its entry was overwritten": {func(w *wal.WAL) error { return w.Save(state(3, 0), entry(3, 1)) }, true},
	} {
		if got, err := original.Overtaken(write(c.then)); err != nil || got != c.want {
			t.Errorf("%s: %t, %v, want %t", name, got, err, c.want)
		}
	}
}
