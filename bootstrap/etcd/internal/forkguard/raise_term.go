package forkguard

import (
	"errors"
	"fmt"
	"io"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
)

// SkipEras raises the term of a stopped member. To raft that is a member which has heard of a later term and has not
// voted in it, so it is always safe.
func SkipEras(dir string, eras uint64, lg *zap.Logger) error {
	dir = datadir.ToWALDir(dir)
	err := raiseTerm(dir, eras, lg)
	// A power cut may have torn the last record. etcd repairs that at its start, in the same way.
	if errors.Is(err, io.ErrUnexpectedEOF) && wal.Repair(lg, dir) {
		err = raiseTerm(dir, eras, lg)
	}
	if err != nil {
		return fmt.Errorf("cannot raise the raft term in the raft log, which is required when the other voters have "+
			"not confirmed that this board's data is up to date: %w", err)
	}
	return nil
}

func raiseTerm(dir string, eras uint64, lg *zap.Logger) (err error) {
	from, err := datafile.LastSnapshot(lg, dir)
	if err != nil {
		return err
	}
	w, err := wal.Open(lg, dir, from)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	_, state, _, err := w.ReadAll()
	if err != nil {
		return err
	}
	next := &raftpb.HardState{Term: new(bootstrap.SkipTerm(state.GetTerm(), eras)), Commit: new(state.GetCommit())}
	if err := w.Save(next, nil); err != nil {
		return err
	}
	return w.Sync()
}
