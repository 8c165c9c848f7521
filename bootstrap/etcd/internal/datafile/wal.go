package datafile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
)

// Log is what the write-ahead log says.
type Log struct {
	Exists          bool
	Member, Cluster string
	Snapshots       bool // etcd replays from a snapshot, so the database must be there
	Torn            bool
	Damage          string                // what is damaged
	files           int                   // that were read
	End             bootstrap.LogPosition // zero: not known
	last            bootstrap.LogPosition // the last entry; zero: there is none
	terms           logEnd
}

// History is where the log stands among the eras of its cluster. applied is an index that is known to be committed:
// raft does not sync the commit index, so the log's own may be lower.
func (l Log) History(applied uint64) bootstrap.History {
	if l.End.Index == 0 {
		return bootstrap.History{}
	}
	h := bootstrap.History{Cluster: l.Cluster, Member: l.Member, Last: l.last,
		Commit: l.terms.at(min(max(l.terms.commit, applied), l.last.Index))}
	if l.terms.lastWrite > h.Commit.Index {
		h.Unsure = l.terms.at(l.terms.lastWrite)
	}
	for i := 1; i < len(l.terms.runs); i++ {
		before, run := l.terms.runs[i-1], l.terms.runs[i]
		if era := bootstrap.Era(run.term); era != bootstrap.Era(before.term) && run.first == before.last+1 {
			h.Branches = append(h.Branches, bootstrap.Branch{Cluster: l.Cluster, Era: era,
				From: bootstrap.LogPosition{Term: before.term, Index: before.last}})
		}
	}
	return h
}

// ReadLog decodes every record of the log in dir and checks the checksums, as
// etcd does (storage/wal/wal.go: ValidSnapshotEntries). Errors are those of the
// disk; damage is in Damage.
func ReadLog(dir string) (Log, error) {
	names, err := LogFiles(dir)
	if err != nil || len(names) == 0 {
		return Log{}, err
	}
	l := Log{Exists: true}
	if l.Damage = CheckSequence(names); l.Damage != "" {
		return l, nil
	}
	var readers []fileutil.FileReader
	for _, name := range names {
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			return Log{}, err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return Log{}, err
		}
		// etcd dies of a nil pointer on it.
		if info.Size() == 0 {
			l.Damage = "raft log file " + name + " is empty"
		}
		readers = append(readers, fileutil.NewFileReader(f))
	}
	why, err := l.decode(wal.NewDecoder(readers...), false)
	if err != nil {
		return Log{}, err
	}
	l.Damage = cmp.Or(l.Damage, why)
	if l.Damage != "" || l.files < len(names) {
		// A record that is torn in an earlier file hides the later ones.
		l.End = bootstrap.LogPosition{}
	}
	return l, nil
}

// ReadNewestLog reads the newest file of the log; with head only the IDs at its beginning.
func ReadNewestLog(dir string, head bool) (Log, error) {
	names, err := LogFiles(dir)
	if err != nil || len(names) == 0 {
		return Log{}, err
	}
	f, err := os.Open(filepath.Join(dir, names[len(names)-1]))
	if err != nil {
		return Log{}, err
	}
	defer f.Close()
	l := Log{Exists: true}
	l.Damage, err = l.decode(wal.NewDecoder(fileutil.NewFileReader(f)), head)
	return l, err
}

// LastEntry returns the last entry in the log of a data directory. It reads only the newest file, if that has one.
func LastEntry(dir string) (bootstrap.LogPosition, error) {
	dir = datadir.ToWALDir(dir)
	l, err := ReadNewestLog(dir, false)
	if err == nil && l.Damage == "" && l.last.Index == 0 {
		l, err = ReadLog(dir) // the file was begun just now
	}
	if err == nil && l.Damage != "" {
		err = errors.New(l.Damage)
	}
	if err != nil {
		return bootstrap.LogPosition{}, fmt.Errorf("cannot read the last entry of the raft log: %w", err)
	}
	return l.last, nil
}

// decode reads records until the end, or until the IDs are known if head is set.
func (l *Log) decode(d wal.Decoder, head bool) (why string, err error) {
	// A damaged length or record makes protobuf and the checks of etcd panic.
	defer func() {
		if p := recover(); p != nil {
			why = fmt.Sprintf("the raft log cannot be decoded: %v", p)
		}
	}()
	var rec walpb.Record
	var end logEnd
	for err = d.Decode(&rec); err == nil; err = d.Decode(&rec) {
		switch rec.GetType() {
		case wal.CrcType:
			// The first record of each file carries the checksum up to there.
			l.files++
			if crc := d.LastCRC(); crc != 0 && rec.Validate(crc) != nil {
				return "the checksums of two consecutive raft log files do not match", nil
			}
			d.UpdateCRC(rec.GetCrc())
		case wal.MetadataType:
			if why := l.metadata(rec.Data); why != "" {
				return why, nil
			}
			if head {
				return "", nil
			}
		case wal.SnapshotType:
			var s walpb.Snapshot
			if err := proto.Unmarshal(rec.Data, &s); err != nil {
				return fmt.Sprintf("the raft log has an invalid snapshot record: %v", err), nil
			}
			l.Snapshots = l.Snapshots || s.GetIndex() > 0
			end.sawSnapshot(s.GetIndex(), s.GetTerm())
		case wal.EntryType:
			if err := end.sawEntry(rec.Data); err != nil {
				return fmt.Sprintf("the raft log has an invalid entry: %v", err), nil
			}
		case wal.StateType:
			if err := end.sawState(rec.Data); err != nil {
				return fmt.Sprintf("the raft log has an invalid state record: %v", err), nil
			}
		}
	}
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		l.Torn = true
	case errors.Is(err, io.EOF):
	case Unreadable(err):
		return "", err
	default:
		return fmt.Sprintf("the raft log is damaged: %v", err), nil
	}
	if l.Member == "" {
		return "the raft log has no member ID", nil
	}
	l.End, l.last = end.position(), end.last()
	l.terms = end
	return "", nil
}

func (l *Log) metadata(b []byte) (why string) {
	var m etcdserverpb.Metadata
	if err := proto.Unmarshal(b, &m); err != nil {
		return fmt.Sprintf("the raft log has an invalid metadata record: %v", err)
	}
	member, cluster := bootstrap.FormatID(m.GetNodeID()), bootstrap.FormatID(m.GetClusterID())
	if l.Member != "" && (l.Member != member || l.Cluster != cluster) {
		return fmt.Sprintf("the raft log has the IDs of two members, %s and %s", l.Member, member)
	}
	l.Member, l.Cluster = member, cluster
	return ""
}

// LogFiles names the files of the log, oldest first; none if dir is missing.
func LogFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir) // sorted by name
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		// etcd takes any file with this ending for a log (wal.Exist).
		if strings.HasSuffix(e.Name(), ".wal") {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// CheckSequence says which file of the log is missing between others, or nothing.
// Names are sequence number and first index, 16 hexadecimal digits each.
func CheckSequence(names []string) (why string) {
	var last uint64
	for i, name := range names {
		var seq, index uint64
		if _, err := fmt.Sscanf(name, "%016x-%016x.wal", &seq, &index); err != nil {
			return "raft log file " + name + " has an invalid name"
		}
		if i > 0 && seq != last+1 {
			return "a raft log file is missing before " + name
		}
		last = seq
	}
	return ""
}

// LastSnapshot is where a start begins to read the log in dir.
func LastSnapshot(lg *zap.Logger, dir string) (*walpb.Snapshot, error) {
	all, err := wal.ValidSnapshotEntries(lg, dir)
	if err != nil || len(all) == 0 {
		return &walpb.Snapshot{}, err
	}
	last := all[len(all)-1]
	return &walpb.Snapshot{Index: last.Index, Term: last.Term}, nil
}

// IsV2Request reports whether a request belongs to etcd's v2 API. Servers before 3.6 log such requests, at least their
// own name at each start. No v3 key depends on them, and v3.7.5 cannot apply them. Their field 2 is the method; later
// requests reserve that number (api/etcdserverpb/raft_internal.proto).
func IsV2Request(request []byte) bool {
	for len(request) > 0 {
		field, _, size := protowire.ConsumeField(request)
		if size < 0 || field == 2 {
			return size >= 0
		}
		request = request[size:]
	}
	return false
}
