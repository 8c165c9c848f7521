package adopt

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
)

// Source names the directories of a stock member. Its methods only read them.
type Source struct {
	Snap string // holds the database and the snapshot files
	Log  string // holds the write-ahead log
}

// Database is the path of the member's database.
func (s Source) Database() string { return filepath.Join(s.Snap, "db") }

// stockLog is the part of a write-ahead log that adoption needs. A stock server keeps up to 100,000 entries, more than
// a small board can hold twice, so most entries are dropped while they are read.
type stockLog struct {
	metadata  []byte
	ids       pb.Metadata
	state     *raftpb.HardState
	snapshots []bootstrap.LogPosition
	last      bootstrap.LogPosition // the last entry
	changes   []*raftpb.Entry       // all changes of the membership
	tail      []*raftpb.Entry       // all entries from the index that the reader asked for
	votes     []*raftpb.HardState   // each vote for another member
}

// readStockLog reads the log in dir and keeps all entries from index from on. It tolerates a torn last record, which
// was never acknowledged, so the server may be running.
func readStockLog(dir string, from uint64) (l *stockLog, err error) {
	defer func() {
		// A damaged record makes protobuf panic.
		if p := recover(); p != nil {
			err = fmt.Errorf("cannot be decoded: %v", p)
		}
		if err != nil {
			err = fmt.Errorf("cannot read the raft log in %s: %w", dir, err)
		}
	}()
	names, err := datafile.LogFiles(dir)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		return nil, errors.New("there is no raft log file")
	}
	if why := datafile.CheckSequence(names); why != "" {
		return nil, errors.New(why)
	}
	var readers []fileutil.FileReader
	for _, name := range names {
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			return nil, err
		}
		defer f.Close()
		readers = append(readers, fileutil.NewFileReader(f))
	}
	l = &stockLog{state: &raftpb.HardState{}}
	files, d := 0, wal.NewDecoder(readers...)
	var record walpb.Record
	for err = d.Decode(&record); err == nil; err = d.Decode(&record) {
		if record.GetType() == wal.CrcType {
			if crc := d.LastCRC(); crc != 0 && record.Validate(crc) != nil {
				return nil, errors.New("the checksums of two consecutive files do not match")
			}
			d.UpdateCRC(record.GetCrc())
			files++
		} else if err := l.add(&record, from); err != nil {
			return nil, err
		}
	}
	if !errors.Is(err, io.EOF) && (!errors.Is(err, io.ErrUnexpectedEOF) || files < len(names)) {
		return nil, err
	}
	if l.metadata == nil {
		return nil, errors.New("the log has no member ID")
	}
	return l, nil
}

func (l *stockLog) add(record *walpb.Record, from uint64) error {
	switch record.GetType() {
	case wal.MetadataType:
		l.metadata = slices.Clone(record.Data)
		return proto.Unmarshal(l.metadata, &l.ids)
	case wal.SnapshotType:
		var s walpb.Snapshot
		err := proto.Unmarshal(record.Data, &s)
		l.snapshots = append(l.snapshots, bootstrap.LogPosition{Term: s.GetTerm(), Index: s.GetIndex()})
		return err
	case wal.StateType:
		s := &raftpb.HardState{}
		err := proto.Unmarshal(record.Data, s)
		if s.GetVote() != 0 && s.GetVote() != l.ids.GetNodeID() && !sameVote(s, l.state) {
			l.votes = append(l.votes, s)
		}
		l.state = s
		return err
	case wal.EntryType:
		e := &raftpb.Entry{}
		if err := proto.Unmarshal(record.Data, e); err != nil {
			return err
		}
		if e.GetIndex() <= l.last.Index {
			// A new leader has overwritten the end of the log.
			overwritten := func(old *raftpb.Entry) bool { return old.GetIndex() >= e.GetIndex() }
			l.changes, l.tail = slices.DeleteFunc(l.changes, overwritten), slices.DeleteFunc(l.tail, overwritten)
		}
		l.last = bootstrap.LogPosition{Term: e.GetTerm(), Index: e.GetIndex()}
		if e.GetType() == raftpb.EntryConfChange {
			l.changes = append(l.changes, e)
		}
		if e.GetIndex() >= from {
			l.tail = append(l.tail, e)
		}
	}
	return nil
}

func sameVote(a, b *raftpb.HardState) bool {
	return a.GetTerm() == b.GetTerm() && a.GetVote() == b.GetVote()
}

// snapshot is the newest snapshot that counts: one at or below the commit index.
func (l *stockLog) snapshot() (newest bootstrap.LogPosition) {
	for _, s := range l.snapshots {
		if s.Index > newest.Index && s.Index <= l.state.GetCommit() {
			newest = s
		}
	}
	return newest
}

// end is the last entry, or the snapshot that the leader has sent in its place.
func (l *stockLog) end() bootstrap.LogPosition {
	if s := l.snapshot(); s.Index > l.last.Index {
		return s
	}
	return l.last
}

const noEntries = ^uint64(0)

// Overtaken reports whether the copy that [Convert] made in dir has since stored an entry or voted for another member.
func (s Source) Overtaken(dir string) (bool, error) {
	original, err := readStockLog(s.Log, noEntries)
	if err != nil {
		return false, err
	}
	copied, err := readStockLog(datadir.ToWALDir(dir), noEntries)
	if err != nil {
		return false, err
	}
	voted := slices.ContainsFunc(copied.votes, func(v *raftpb.HardState) bool { return !sameVote(v, original.state) })
	return voted || copied.end() != original.end() || !proto.Equal(&copied.ids, &original.ids), nil
}
