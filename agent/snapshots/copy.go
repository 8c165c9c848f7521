package snapshots

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/agent/wholefile"
)

// ErrNoMedium says that a directory for copies does not lie on another medium than the snapshots: most likely nothing
// is mounted there.
var ErrNoMedium = errors.New("no other medium is mounted there")

// Medium returns nil if a directory lies on another medium than this store.
func (s *Store) Medium(dir string) error {
	var here, there unix.Stat_t
	// The store's own directory may not be there yet; the state directory above it is.
	if err := unix.Stat(filepath.Dir(s.dir), &here); err != nil {
		return fmt.Errorf("%s: %w", s.dir, err)
	}
	switch err := unix.Stat(dir, &there); {
	case err != nil:
		return fmt.Errorf("%s: %w", dir, err)
	case here.Dev == there.Dev:
		return fmt.Errorf("%s: %w", dir, ErrNoMedium)
	}
	return nil
}

// CopyTo copies a snapshot, whole or not at all, into the board's own directory on another medium, and thins out what
// lies there. It returns the path of the copy. Errors wrap ErrNoMedium where that is not mounted.
func (s *Store) CopyTo(ctx context.Context, known control.Snapshot, dir, board string) (path string, err error) {
	if err := s.Medium(dir); err != nil {
		return "", err
	}
	if err := s.lock(ctx); err != nil {
		return "", err
	}
	defer s.unlock()
	to, name := NewStore(filepath.Join(dir, board)), known.Name
	if err := to.begin(ctx); err != nil {
		return "", err
	}
	defer to.unlock()
	packed := filepath.Join(to.dir, "packed"+part)
	err = copyFile(ctx, filepath.Join(s.dir, name+data), packed)
	if err == nil {
		err = to.keep(packed, known)
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("copy snapshot: %w", err), removed(packed))
	}
	known.Copied = filepath.Join(to.dir, name+data)
	return known.Copied, errors.Join(wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.dir, name+fact), known),
		to.prune(known.Cluster))
}

func copyFile(ctx context.Context, from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(fill(ctx, in, out), out.Sync(), out.Close())
}
