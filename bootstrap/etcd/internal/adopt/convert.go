package adopt

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/internal/durable"
)

// Convert copies a stopped member's data into the new data directory dir, in the built-in etcd's format.
func Convert(from Source, dir string) error {
	if err := durable.MkdirAll(datadir.ToSnapDir(dir), 0o700); err != nil {
		return err
	}
	var applied uint64
	var version string
	// The lock on the database proves that its server has ended.
	err := datafile.View(from.Database(), datafile.LongLockWait, func(tx *bolt.Tx) error {
		applied, version = datafile.AppliedIndex(tx), datafile.ClusterVersion(tx)
		copied, err := os.OpenFile(datadir.ToBackendFileName(dir), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = tx.WriteTo(copied)
		return errors.Join(err, copied.Close())
	})
	if err == nil {
		err = datafile.Walk(datadir.ToBackendFileName(dir))
	}
	if err != nil {
		return fmt.Errorf("cannot copy %s: %w", from.Database(), err)
	}
	l, err := readStockLog(from.Log, applied)
	if err != nil {
		return err
	}
	// The commit index is synced later than the database.
	commit := max(l.state.GetCommit(), applied)
	var members *memberSet
	if datafile.Minor(version) < 6 {
		r, err := from.membersAt(l, commit)
		switch {
		case err == nil:
			members = &r
		case !errors.Is(err, errNoMemberList): // else the data was converted before, and ejected since
			return err
		}
	}
	begin, tail, err := l.cut(applied, commit, members != nil)
	if err != nil {
		return err
	}
	var done datafile.Applied
	err = datafile.Update(datadir.ToBackendFileName(dir), func(tx *bolt.Tx) error {
		return errors.Join(members.store(tx), storeApplied(tx, begin), done.DeriveConf(tx))
	})
	if err != nil {
		return fmt.Errorf("cannot write the member list to %s: %w", datadir.ToBackendFileName(dir), err)
	}
	l.state.Commit = &commit
	return l.write(datadir.ToWALDir(dir), &walpb.Snapshot{Index: &begin.Index, Term: &begin.Term, ConfState: done.Conf},
		tail)
}

// cut chooses the entry after which the new log begins, and returns the entries that follow it. The database has
// taken in the log up to index taken; listed says that it also has all committed changes of the membership. Requests
// of the v2 API become empty entries: they only announce names and versions, which each start announces again.
func (l *stockLog) cut(taken, commit uint64, listed bool) (begin bootstrap.LogPosition, tail []*raftpb.Entry, err error) {
	snapshot := l.snapshot()
	if snapshot.Index > taken {
		return begin, nil, fmt.Errorf("the database is at raft entry %d, behind its snapshot at entry %d. Start the "+
			"old etcd server once more so that it catches up", taken, snapshot.Index)
	}
	if snapshot.Index == taken {
		begin = snapshot
	}
	for _, e := range l.tail {
		if e.GetType() == raftpb.EntryNormal && datafile.IsV2Request(e.GetData()) {
			e.Data = nil
		}
		nothingToApply := len(e.GetData()) == 0 || listed && e.GetType() == raftpb.EntryConfChange
		switch next := begin.Index + uint64(len(tail)) + 1; {
		case e.GetIndex() < next:
		case e.GetIndex() == taken:
			begin = bootstrap.LogPosition{Term: e.GetTerm(), Index: taken}
		case e.GetIndex() > next:
			return begin, nil, fmt.Errorf("entry %d is missing from the raft log, so this member's data is incomplete", max(next, taken))
		case len(tail) == 0 && e.GetIndex() <= commit && nothingToApply:
			// etcd 3.4 moves its database's index only with a write of a key.
			begin = bootstrap.LogPosition{Term: e.GetTerm(), Index: e.GetIndex()}
		default:
			tail = append(tail, e)
		}
	}
	if begin.Index < taken {
		return begin, nil, fmt.Errorf("the raft log ends at entry %d, but the database has applied entry %d, so the "+
			"log is incomplete",
			l.end().Index, taken)
	}
	return begin, tail, nil
}

// write makes a log of the same member that begins at a snapshot.
func (l *stockLog) write(dir string, begin *walpb.Snapshot, tail []*raftpb.Entry) error {
	wal.SegmentSizeBytes = datafile.SegmentBytes
	w, err := wal.Create(zap.NewNop(), dir, l.metadata)
	if err == nil {
		err = errors.Join(w.SaveSnapshot(begin), w.Save(l.state, tail), w.Sync(), w.Close())
	}
	if err != nil {
		return fmt.Errorf("cannot write the raft log in %s: %w", dir, err)
	}
	return nil
}

func storeApplied(tx *bolt.Tx, at bootstrap.LogPosition) error {
	meta := tx.Bucket(schema.Meta.Name())
	if meta == nil {
		return errors.New("the file is not an etcd database")
	}
	err := meta.Put(schema.MetaConsistentIndexKeyName, binary.BigEndian.AppendUint64(nil, at.Index))
	if err == nil && meta.Get(schema.MetaTermKeyName) != nil { // etcd 3.4 has no such key
		err = meta.Put(schema.MetaTermKeyName, binary.BigEndian.AppendUint64(nil, at.Term))
	}
	return err
}

// store replaces the membership in a database. A nil set changes nothing.
func (r *memberSet) store(tx *bolt.Tx) error {
	if r == nil {
		return nil
	}
	if old := tx.Bucket(schema.Members.Name()); old != nil {
		for id, m := range r.members {
			// Names and client URLs come from v2 requests, which the set does not replay.
			var known membership.Member
			if json.Unmarshal(old.Get(schema.BackendMemberKey(id)), &known) == nil && len(known.ClientURLs) > 0 {
				m.Attributes = known.Attributes
			}
		}
	}
	members, err := emptyBucket(tx, schema.Members.Name())
	if err != nil {
		return err
	}
	removed, err := emptyBucket(tx, schema.MembersRemoved.Name())
	if err != nil {
		return err
	}
	for id, m := range r.members {
		record, failed := json.Marshal(m)
		err = errors.Join(err, failed, members.Put(schema.BackendMemberKey(id), record))
	}
	for id := range r.removed {
		err = errors.Join(err, removed.Put(schema.BackendMemberKey(id), []byte("removed")))
	}
	return err
}

func emptyBucket(tx *bolt.Tx, name []byte) (*bolt.Bucket, error) {
	if tx.Bucket(name) != nil {
		if err := tx.DeleteBucket(name); err != nil {
			return nil, err
		}
	}
	return tx.CreateBucket(name)
}
