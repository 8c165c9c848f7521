package snapshots

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/internal/wholefile"
)

// ErrNoMedium says that a directory for copies lies on the file system of the snapshots or on the root file system:
// most likely nothing is mounted there.
var ErrNoMedium = errors.New("no external storage is mounted there")

// Medium returns nil if a directory lies on another medium than this store and the operating system. Those two differ
// if the state directory has a disk of its own, and an empty mount point is then on the system's.
func (s *Store) Medium(dir string) error {
	var here, there unix.Stat_t
	if err := unix.Stat(dir, &there); err != nil {
		return fmt.Errorf("%s: %w", dir, err)
	}
	// The store's own directory may not be there yet; the state directory above it is.
	for _, own := range []string{filepath.Dir(s.dir), "/"} {
		switch err := unix.Stat(own, &here); {
		case err != nil:
			return fmt.Errorf("%s: %w", own, err)
		case here.Dev == there.Dev:
			return fmt.Errorf("%s: %w", dir, ErrNoMedium)
		}
	}
	return nil
}

// NoteCopy records where a snapshot was copied to. The error wraps ErrNone if the snapshot is gone by now.
func (s *Store) NoteCopy(ctx context.Context, name, path string) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	known, err := s.find(name)
	if err != nil {
		return err
	}
	known.Copied = path
	return wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.dir, name+fact), known)
}

// copyOut copies a snapshot to the medium, unless it is there already. It does not lock this store, whose files never
// change, so that a slow medium delays no snapshot.
func (s *Store) copyOut(ctx context.Context, known control.Snapshot, dir, board string,
	progress func() error) (path string, copied bool, err error) {
	to, from := NewStore(filepath.Join(dir, board)), filepath.Join(s.dir, known.Name+data)
	if err := to.begin(ctx); err != nil {
		return "", false, err
	}
	defer to.unlock()
	there, err := to.List()
	if err != nil {
		return "", false, err
	}
	for _, k := range there {
		if k.SHA256 == known.SHA256 && k.Taken.Equal(known.Taken) && k.Revision == known.Revision {
			return filepath.Join(to.dir, k.Name+data), false, nil
		}
	}
	if len(there) > 0 && number(there[0].Name) >= number(known.Name) {
		// A re-flashed board counts from 1 again, and pruning would take its newest copy for the oldest.
		known.Name = fmt.Sprintf("%04d-%d", number(there[0].Name)+1, known.Revision)
	}
	packed := filepath.Join(to.dir, "packed"+part)
	if err = copyFile(ctx, from, packed, progress); err == nil {
		err = to.keep(packed, known)
	}
	if err != nil {
		return "", false, errors.Join(fmt.Errorf("cannot copy snapshot: %w", err), removed(packed))
	}
	return filepath.Join(to.dir, known.Name+data), true, to.prune(known.Cluster)
}

// copyPiece is how much is written to the medium between two syncs. With one sync at the end, a slow medium could not
// be told from one that hangs.
const copyPiece = 1 << 20

func copyFile(ctx context.Context, from, to string, progress func() error) error {
	return convert(from, to, func(in, out *os.File) error {
		for {
			if err := errors.Join(ctx.Err(), Room(filepath.Dir(to), 0), progress()); err != nil {
				return err
			}
			_, err := io.CopyN(out, in, copyPiece)
			if errors.Is(err, io.EOF) {
				return out.Sync()
			}
			if err = errors.Join(err, out.Sync()); err != nil {
				return err
			}
		}
	})
}
