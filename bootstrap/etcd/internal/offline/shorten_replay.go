package offline

import (
	"errors"
	"io"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/datafile"
)

// ShortenReplay keeps a start from reading a log into memory that may not fit. A server without a bound on its log, or
// one on a larger board, leaves up to thousands of large entries after its last raft snapshot, and its member would be
// killed at every start. If the log's files exceed most bytes, a snapshot is recorded at the last entry that the
// database has.
func ShortenReplay(dir string, most int64, lg *zap.Logger) error {
	if size, err := datafile.LogSize(dir); err != nil || size <= most {
		return err
	}
	shorten := func() error {
		t, err := datafile.ReadApplied(datadir.ToBackendFileName(dir))
		if err != nil || t.Index == 0 {
			return err
		}
		return replayFrom(dir, t.Index-1, lg, func(entries []*raftpb.Entry, t datafile.Applied) (*raftpb.Entry, error) {
			// The database can be ahead of the log, which then lacks the entry or still has another in its place.
			if len(entries) == 0 || entries[0].GetIndex() != t.Index || entries[0].GetTerm() != t.Term {
				return nil, nil
			}
			return entries[0], nil
		})
	}
	err := shorten()
	// The kill may have torn the last record. etcd repairs that in the same way, but only after reading all before it.
	if errors.Is(err, io.ErrUnexpectedEOF) && wal.Repair(lg, datadir.ToWALDir(dir)) {
		err = shorten()
	}
	return err
}
