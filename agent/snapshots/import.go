package snapshots

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/gzip"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// Import adds an external snapshot file, plain or gzipped, to the store. The snapshot belongs to no cluster, so it is
// never pruned.
func (s *Store) Import(ctx context.Context, from io.Reader, reader etcd.Subprocess) (control.Snapshot, error) {
	return s.importFile(ctx, from, reader, false)
}

// Borrow is Import for a file that the caller removes after one use. If the disk has ample room, the file is not
// compressed, because it would be unpacked again at once.
func (s *Store) Borrow(ctx context.Context, from io.Reader, reader etcd.Subprocess) (control.Snapshot, error) {
	return s.importFile(ctx, from, reader, true)
}

// GiveBack removes what Borrow has returned, if it is still there. A later snapshot may have taken its name.
func (s *Store) GiveBack(ctx context.Context, lent control.Snapshot) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	return s.removeLent(func(k control.Snapshot) bool { return k.Name == lent.Name && k.Taken.Equal(lent.Taken) })
}

// removeLent removes the borrowed snapshots that fit. The caller holds the lock.
func (s *Store) removeLent(fits func(control.Snapshot) bool) error {
	list, err := s.List()
	for _, k := range list {
		if k.Lent && fits(k) {
			s.dropPreview()
			err = errors.Join(err, s.remove(k.Name))
		}
	}
	return err
}

func (s *Store) importFile(ctx context.Context, from io.Reader, reader etcd.Subprocess,
	borrowed bool) (control.Snapshot, error) {
	if err := s.begin(ctx); err != nil {
		return control.Snapshot{}, err
	}
	defer s.unlock()
	path := filepath.Join(s.dir, "given"+part)
	if err := receive(ctx, from, path); err != nil {
		return control.Snapshot{}, errors.Join(fmt.Errorf("cannot import snapshot: %w", err), s.clean())
	}
	read, manifest, err := describeFile(ctx, path, control.Snapshot{From: "a file"}, reader)
	if err != nil {
		err = copyError{err: err, copy: path, original: "file"}
		return control.Snapshot{}, errors.Join(fmt.Errorf("cannot import snapshot: %w", err), s.clean())
	}
	read.Lent = borrowed
	level := quickly
	if borrowed && Room(s.dir, ample*read.Size+logs) == nil {
		level = gzip.NoCompression
	}
	if read, err = s.keepPlain(path, read, level); err != nil {
		return control.Snapshot{}, err
	}
	if err := s.writeContext(read.Name, ImportContext{Manifest: manifest}); err != nil {
		return control.Snapshot{}, errors.Join(fmt.Errorf("cannot import snapshot: %w", err), s.remove(read.Name))
	}
	return read, nil
}

// copyError is an error about a temporary copy of a snapshot. It names the original, which is what the user knows.
type copyError struct {
	err            error
	copy, original string
}

func (e copyError) Error() string { return strings.ReplaceAll(e.err.Error(), e.copy, e.original) }
func (e copyError) Unwrap() error { return e.err }

// ample is how many times a borrowed snapshot must fit on the disk to be kept without compression. A restore holds it
// packed, unpacked, restored and as a plan, beside two copies of the undo snapshot and a member that grows.
const ample = 16

// receive writes a snapshot to a new file, decompressing it if necessary.
func receive(ctx context.Context, from io.Reader, path string) error {
	in, write := bufio.NewReader(from), fillSnapshot
	if isPacked(in) {
		write = unpack
	}
	return create(path, func(f *os.File) error { return write(ctx, in, f) })
}
