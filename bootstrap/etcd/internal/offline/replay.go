package offline

import (
	"cmp"
	"fmt"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap/etcd/internal/datafile"
)

// HoldAddresses keeps a stopped member from going back to addresses of before a
// [Readdress]. Each start replays the log from its last snapshot, and while
// entries that the database has applied change nothing there any more, an update
// of a peer URL still changes the list in memory, and whom the server dials (etcd
// v3.7.5 server/etcdserver/api/membership/cluster.go, UpdateRaftAttributes;
// server/etcdserver/server.go, applyConfChange).
//
// It changes nothing if there is no such update. It fails on a log whose last
// record is torn, which a start mends.
func HoldAddresses(dir string, lg *zap.Logger) error {
	return replayFrom(dir, 0, lg, func(entries []*raftpb.Entry, t datafile.Applied) (*raftpb.Entry, error) {
		return lastUpdate(entries, t.Index), nil
	})
}

// replayFrom gives the log of a stopped member a snapshot at the entry that choose returns, as etcd does itself every
// few thousand entries: what is before it is in the database, and is not replayed. nil changes nothing. The entries up
// to skip are not held in memory.
func replayFrom(dir string, skip uint64, lg *zap.Logger,
	choose func([]*raftpb.Entry, datafile.Applied) (*raftpb.Entry, error)) (err error) {
	defer func() {
		// A damaged record makes protobuf panic.
		if p := recover(); p != nil {
			err = fmt.Errorf("the raft log cannot be decoded: %v", p)
		}
	}()
	taken, err := datafile.ReadApplied(datadir.ToBackendFileName(dir))
	if err != nil {
		return err
	}
	from, err := datafile.LastSnapshot(lg, datadir.ToWALDir(dir))
	if err != nil {
		return fmt.Errorf("cannot look for snapshots in the raft log: %w", err)
	}
	if skip > from.GetIndex() {
		// A log that is open for writing needs no snapshot there (server/storage/wal/wal.go, ReadAll).
		from = &walpb.Snapshot{Index: &skip, Term: new(uint64(0))}
	}
	w, err := wal.Open(lg, datadir.ToWALDir(dir), from)
	if err != nil {
		return fmt.Errorf("cannot open the raft log: %w", err)
	}
	defer func() { err = cmp.Or(err, w.Close()) }()
	_, state, entries, err := w.ReadAll()
	if err != nil {
		return fmt.Errorf("cannot read the raft log: %w", err)
	}
	last, err := choose(entries, taken)
	if last == nil || err != nil {
		return err
	}
	if state.GetCommit() < last.GetIndex() {
		// What the database has applied was committed; that is synced later only.
		// A snapshot beyond the commit would not count.
		state.Commit = last.Index
		if err := w.Save(state, nil); err != nil {
			return fmt.Errorf("cannot write the raft log: %w", err)
		}
	}
	if err := w.SaveSnapshot(&walpb.Snapshot{Index: last.Index, Term: last.Term, ConfState: taken.Conf}); err != nil {
		return fmt.Errorf("cannot write the raft log: %w", err)
	}
	return nil
}

// lastUpdate is the last update of a peer URL up to index; nil: there is none.
func lastUpdate(entries []*raftpb.Entry, index uint64) (last *raftpb.Entry) {
	for _, e := range entries {
		if e.GetType() != raftpb.EntryConfChange || e.GetIndex() > index {
			continue
		}
		var change raftpb.ConfChange
		if err := proto.Unmarshal(e.Data, &change); err == nil && change.GetType() == raftpb.ConfChangeUpdateNode {
			last = e
		}
	}
	return last
}
