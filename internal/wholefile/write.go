package wholefile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"muster/internal/durable"
)

// Write replaces a file so that after a power cut either the old or the new content is there, and never less: temporary
// file, fsync, rename, fsync of the directory.
func Write(path string, data []byte, mode os.FileMode) error {
	return WriteFor(Reader{GID: -1, Mode: mode}, path, data)
}

// WriteFunc is Write, or a function that wraps it, for example to give up on a disk that hangs.
type WriteFunc func(path string, data []byte, mode os.FileMode) error

// Reader is who may read a file: its owner by the mode, and a group.
type Reader struct {
	GID  int // -1: the group of this process
	Mode os.FileMode
}

// Private lets nobody but the owner of a file read it.
func Private() Reader { return Reader{GID: -1, Mode: 0o600} }

// Give lets the reader read an open file.
func (r Reader) Give(f *os.File) error {
	if r.GID < 0 {
		return nil
	}
	// The mode may have been cut by the umask.
	return errors.Join(f.Chown(0, r.GID), f.Chmod(r.Mode))
}

// Has reports whether Give would leave a file as it is.
func (r Reader) Has(path string) bool {
	var at syscall.Stat_t
	return syscall.Stat(path, &at) == nil &&
		(r.GID < 0 || at.Uid == 0 && int(at.Gid) == r.GID && fs.FileMode(at.Mode&0o7777) == r.Mode)
}

// WriteFor is Write of a file that its reader can read from the first moment on.
func WriteFor(r Reader, path string, data []byte) error {
	return WriteFrom(r, path, bytes.NewReader(data))
}

// WriteFrom is WriteFor for content that may not fit in memory.
func WriteFrom(r Reader, path string, data io.Reader) error {
	err := durable.Replace(path, r.Mode, func(f *os.File) error {
		_, err := io.Copy(f, data)
		return errors.Join(err, r.Give(f))
	})
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

// Rename renames a file or a directory, and waits until the new name is on the disk.
func Rename(from, to string) error { return durable.Rename(from, to) }

// SyncDir waits until the entries of a directory are on the disk.
func SyncDir(dir string) error { return durable.Sync(dir) }

// Exists reports whether there is something at path; true unless it is known to be absent.
func Exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
