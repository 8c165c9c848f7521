package postgresql

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/agent/postgresql/decision"
	"muster/internal/durable"
	"muster/internal/linux"
)

// diskOf describes the file system on which a path lies, or will lie once it is created.
func diskOf(path string) (decision.Disk, error) {
	var stat unix.Statfs_t
	err := unix.Statfs(path, &stat)
	if errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path) {
		return diskOf(filepath.Dir(path))
	}
	if err != nil {
		return decision.Disk{}, fmt.Errorf("cannot read the free space of %s: %w", path, err)
	}
	return decision.Disk{Size: int64(stat.Blocks) * int64(stat.Bsize), Free: int64(stat.Bavail) * int64(stat.Bsize)}, nil
}

// changeReserve allocates the reserve without writing it, so it does not wear the card.
func changeReserve(change decision.ReserveChange, size int64) error {
	switch change {
	case decision.TakeReserve:
		err := durable.Replace(reservePath, 0o600, func(f *os.File) error { return linux.Allocate(f, size) })
		if err != nil {
			return fmt.Errorf("cannot reserve disk space: %w", err)
		}
	case decision.ReleaseReserve:
		return durable.Remove(reservePath)
	}
	return nil
}
