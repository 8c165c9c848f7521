package snapshots

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// TakeStopped takes a snapshot of a stopped member's database. known says of which cluster, version and member that is;
// no other member vouches for what is in it. If this store has the same already, that one is returned.
// manifest is as in [Source].
func (s *Store) TakeStopped(ctx context.Context, database string, manifest []byte, known control.Snapshot,
	reader etcd.Subprocess) (control.Snapshot, error) {
	if err := s.begin(ctx); err != nil {
		return control.Snapshot{}, err
	}
	defer s.unlock()
	known.Kind = control.SnapshotSafety
	path := filepath.Join(s.dir, "plain"+part)
	err := s.copyStopped(ctx, database, path)
	if err == nil {
		known, err = describe(ctx, path, manifest, known, reader)
	}
	if err != nil {
		return control.Snapshot{}, errors.Join(fmt.Errorf("cannot take a snapshot of %s: %w", database, err), removed(path))
	}
	list, err := s.List()
	if err != nil {
		return control.Snapshot{}, errors.Join(err, removed(path))
	}
	for _, old := range list {
		if old.Cluster == known.Cluster && old.SHA256 == known.SHA256 {
			return old, removed(path)
		}
	}
	if known, err = s.keepPlain(path, known, quickly); err != nil {
		return control.Snapshot{}, err
	}
	return known, s.prune(known.Cluster)
}

// RoomForStopped returns nil if the store has room to take a snapshot of a stopped database of size bytes.
func (s *Store) RoomForStopped(size int64) error {
	dir := s.dir
	if _, err := os.Stat(dir); err != nil {
		dir = filepath.Dir(dir) // the first snapshot creates it
	}
	// A copy, and the same once more while it is compressed.
	return Room(dir, 2*size)
}

// copyStopped copies a database to path, in the form of a snapshot.
func (s *Store) copyStopped(ctx context.Context, database, path string) error {
	info, err := os.Stat(database)
	if err != nil {
		return err
	}
	if err := s.RoomForStopped(info.Size()); err != nil {
		return err
	}
	return convert(database, path, func(in, out *os.File) error {
		sum := sha256.New()
		err := fill(ctx, io.TeeReader(in, sum), out)
		if err == nil {
			_, err = out.Write(sum.Sum(nil)) // as etcd does in its snapshots
		}
		return err
	})
}
