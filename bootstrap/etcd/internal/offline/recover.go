package offline

import (
	"errors"
	"fmt"
	"syscall"

	bolt "go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	snapshots "go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap/etcd/internal/datafile"
)

// Target describes the only member of a new cluster. Dir is its data directory, and Token the initial cluster token.
type Target struct{ Name, Dir, PeerURL, Token string }

// Remake is the first step of a recovery. It copies the database under new IDs, and appends the old log's unapplied
// entries to the new log. skipped says why it did without the old log, if logOptional allows that.
func Remake(dir string, to Target, logOptional bool) (s Snapshot, skipped string, err error) {
	defer func() {
		// A damaged page makes bbolt panic.
		if p := recover(); p != nil {
			err = fmt.Errorf("the database cannot be read, and appears to be damaged: %v", p)
		}
	}()
	from := datadir.ToBackendFileName(dir)
	done, err := datafile.ReadApplied(from)
	if err != nil {
		return s, "", err
	}
	tail, err := readTail(datadir.ToWALDir(dir), done.Index)
	if err != nil {
		if !logOptional || !lostForGood(err) {
			return s, "", err
		}
		skipped = err.Error()
	}
	err = datafile.View(from, datafile.LockWait, func(tx *bolt.Tx) error {
		s.Size = tx.Size()
		return s.readKeys(tx, 0)
	})
	if err != nil {
		return s, "", err
	}
	s.InUse, _ = datafile.SizeInUse(from) // if that is unknown, the free pages stay
	if err := Restore(from, to, true); err != nil {
		return s, "", err
	}
	return s, skipped, AppendTail(datadir.ToWALDir(to.Dir), tail)
}

// lostForGood reports whether an error in reading a log means that the log is gone or damaged. After other errors, such
// as a missing permission, its writes can still be read.
func lostForGood(err error) bool {
	return !datafile.Unreadable(err) || errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.EIO)
}

// Restore creates the data directory of a one-member cluster. copied means that the file is a plain database, which
// lacks a snapshot's checksum.
func Restore(path string, to Target, copied bool) error {
	size, err := datafile.FileSize(path)
	if err != nil {
		return err
	}
	return snapshots.NewV3(zap.NewNop()).Restore(snapshots.RestoreConfig{SnapshotPath: path, Name: to.Name,
		OutputDataDir: to.Dir, PeerURLs: []string{to.PeerURL}, InitialCluster: to.Name + "=" + to.PeerURL,
		InitialClusterToken: to.Token, SkipHashCheck: copied,
		// The default maps 10 GiB, too much for a 32-bit process.
		InitialMmapSize: uint64(size)})
}

// readTail returns the requests in a log after index taken, the last one that the database applied. It skips those that
// are meaningless in another cluster.
func readTail(dir string, taken uint64) (tail [][]byte, err error) {
	defer func() {
		// A damaged record makes protobuf panic.
		if p := recover(); p != nil {
			err = fmt.Errorf("the raft log cannot be decoded: %v", p)
		}
	}()
	lg := zap.NewNop()
	from, err := datafile.LastSnapshot(lg, dir)
	if err != nil {
		return nil, fmt.Errorf("cannot look for snapshots in the raft log: %w", err)
	}
	w, err := wal.OpenForRead(lg, dir, from)
	if err != nil {
		return nil, fmt.Errorf("cannot open the raft log: %w", err)
	}
	_, _, entries, err := w.ReadAll()
	// A log that was opened for reading always fails to close: v3.7.5 closes a directory that it has not opened.
	_ = w.Close()
	if err != nil {
		return nil, fmt.Errorf("cannot read the raft log: %w", err)
	}
	first := from.GetIndex() + 1
	if len(entries) > 0 {
		first = entries[0].GetIndex()
	}
	if first > taken+1 {
		return nil, fmt.Errorf("the database has applied entry %d, but the raft log only begins at entry %d, so the "+
			"entries in between are missing", taken, first)
	}
	for _, e := range entries {
		if e.GetIndex() <= taken || e.GetType() != raftpb.EntryNormal || len(e.GetData()) == 0 ||
			datafile.IsV2Request(e.GetData()) {
			continue // membership changes belong to the old cluster
		}
		var r pb.InternalRaftRequest
		if err := proto.Unmarshal(e.GetData(), &r); err != nil {
			return nil, fmt.Errorf("cannot decode entry %d of the raft log: %w", e.GetIndex(), err)
		}
		if isClusterRequest(&r) {
			continue
		}
		tail = append(tail, e.GetData())
	}
	return tail, nil
}

// isClusterRequest reports whether a request concerns members, versions or alarms rather than stored data.
func isClusterRequest(r *pb.InternalRaftRequest) bool {
	return r.ClusterMemberAttrSet != nil || r.ClusterVersionSet != nil || r.DowngradeInfoSet != nil ||
		r.DowngradeVersionTest != nil || r.Alarm != nil
}

// AppendTail appends requests to a new log and marks them committed.
func AppendTail(dir string, tail [][]byte) (err error) {
	lg := zap.NewNop()
	snapshotRecords, err := wal.ValidSnapshotEntries(lg, dir)
	if err != nil || len(snapshotRecords) == 0 {
		return errors.Join(errors.New("the new raft log has no initial snapshot record"), err)
	}
	begin := snapshotRecords[len(snapshotRecords)-1]
	w, err := wal.Open(lg, dir, begin)
	if err != nil {
		return fmt.Errorf("cannot open the new raft log: %w", err)
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	_, state, own, err := w.ReadAll()
	if err != nil {
		return fmt.Errorf("cannot read the new raft log: %w", err)
	}
	last := begin.GetIndex()
	if n := len(own); n > 0 {
		last = own[n-1].GetIndex()
	}
	entries := make([]*raftpb.Entry, len(tail))
	for i, data := range tail {
		last++
		entries[i] = &raftpb.Entry{Type: raftpb.EntryNormal.Enum(), Term: new(state.GetTerm()), Index: new(last),
			Data: data}
	}
	state.Commit = &last
	if err := w.Save(state, entries); err != nil {
		return fmt.Errorf("cannot write the new raft log: %w", err)
	}
	return w.Sync()
}

// RaiseRevision bumps the revision into a generation's range and marks all history as compacted. etcdutl v3.7.5 does
// the same (snapshot/v3_snapshot.go, modifyLatestRevision), but too early: before the rest of the log is applied.
// Generations are leap revisions apart. It drops the leftovers, and returns the last old revision and the first new one.
func RaiseRevision(dir string, generation uint64, leap, least int64, leftovers Leftovers) (last, first int64, err error) {
	err = datafile.Update(datadir.ToBackendFileName(dir), func(tx *bolt.Tx) error {
		keys, meta, alarms := tx.Bucket(schema.Key.Name()), tx.Bucket(schema.Meta.Name()),
			tx.Bucket(schema.Alarm.Name())
		if keys == nil || meta == nil || alarms == nil {
			return errors.New("the file is not an etcd database")
		}
		// The data may be of a later generation than the fleet remembers, after the loss of all cards.
		newest := newestRevision(keys, meta)
		last, first = newest, max(newest%leap, least)+max(int64(generation-1), newest/leap+1)*leap
		at := mvcc.RevToBytes(mvcc.Revision{Main: first}, mvcc.NewRevBytes())
		err := errors.Join(leftovers.drop(tx), keys.Put(at, []byte{}), meta.Put(schema.ScheduledCompactKeyName, at),
			dropManifest(tx))
		return errors.Join(err, alarms.ForEach(func(k, _ []byte) error { return alarms.Delete(k) }))
	})
	return last, first, err
}

// restoredTerm is the term of all entries in the log of restored data (etcdutl/snapshot/v3_snapshot.go,
// saveWALAndSnap).
const restoredTerm = 1

// HashAt is the hash of all keys of a stopped server at a revision. Its database must have applied all entries that
// were restored. Those of later terms are the server's own, such as its cluster's version, and it may have been stopped
// before it applied the last of them.
func HashAt(dir string, revision int64) (s Snapshot, err error) {
	path := datadir.ToBackendFileName(dir)
	done, err := datafile.ReadApplied(path)
	if err != nil {
		return s, err
	}
	if log, err := datafile.ReadLog(datadir.ToWALDir(dir)); err != nil ||
		log.End.Index > done.Index && done.Term <= restoredTerm {
		return s, errors.Join(fmt.Errorf("the temporary etcd did not stop cleanly: its database has only applied "+
			"entry %d of %d", done.Index,
			log.End.Index), err)
	}
	err = datafile.View(path, datafile.LockWait, func(tx *bolt.Tx) error { return s.readKeys(tx, revision) })
	return s, err
}
