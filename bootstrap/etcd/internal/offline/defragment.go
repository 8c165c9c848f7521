package offline

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	bolt "go.etcd.io/bbolt"

	"muster/bootstrap/etcd/internal/datafile"
	"muster/internal/durable"
)

// Defragment replaces a database with a copy that has no free pages. The copy has the same page size, because the
// same data can be much larger with another.
func Defragment(path string) error {
	// With this name, dropPartialCopies removes a leftover.
	copied := filepath.Join(filepath.Dir(path), datafile.DefragmentedPrefix+".offline")
	if err := os.Remove(copied); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	defer os.Remove(copied)
	return datafile.WithDatabase(path, &bolt.Options{ReadOnly: true, Timeout: datafile.LongLockWait},
		func(from *bolt.DB) error {
			options := datafile.Writable()
			options.NoSync, options.PageSize = true, from.Info().PageSize
			options.OpenFile = func(name string, flag int, mode os.FileMode) (*os.File, error) {
				return createLike(path, name, flag, mode)
			}
			to, err := bolt.Open(copied, 0o600, options)
			if err != nil {
				return err
			}
			const transactionBytes = 8 << 20 // held in memory
			if err := errors.Join(bolt.Compact(to, from, transactionBytes), to.Close()); err != nil {
				return err
			}
			// A power cut must not bring the old file back after a server has written to the new one.
			return durable.Place(copied, path)
		})
}

// createLike creates a file with the owner of another one, because root may work on the service's data.
func createLike(other, name string, flag int, mode os.FileMode) (*os.File, error) {
	var owner syscall.Stat_t
	if err := syscall.Stat(other, &owner); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(name, flag|os.O_EXCL, mode)
	if err != nil || os.Geteuid() != 0 {
		return f, err
	}
	if err := f.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
