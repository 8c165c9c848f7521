package statedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"muster/internal/durable"
	"muster/internal/wholefile"
)

// ErrInUse reports that another agent works on the same state directory. Two of them could run one data directory
// twice.
var ErrInUse = errors.New("another agent is already using this state directory")

const lockFile = "lock"

// Dir is a state directory.
type Dir struct {
	path   string
	lock   *os.File    // nil: see OpenWatched
	writes *writes     // nil unless opened by OpenWatched
	opened os.FileInfo // the directory that holds lock; nil: unknown
}

// Open makes the directory if need be and locks it for this process and the children that inherit the lock; the kernel
// gives it back however they end. The error wraps ErrInUse if others keep the lock for 4 s, and ErrNewer if a newer
// version has written a file there that this one must not use.
func Open(dir string) (*Dir, error) {
	d, err := OpenUnchecked(dir)
	if err != nil {
		return nil, err
	}
	if err := d.CheckFormats(); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// OpenUnchecked is Open for a caller that keeps the lock while it reports the result of CheckFormats.
func OpenUnchecked(dir string) (*Dir, error) {
	lock, err := openLock(dir)
	if err != nil {
		return nil, fmt.Errorf("cannot open the state directory: %w", err)
	}
	for deadline := time.Now().Add(orphanWait); ; time.Sleep(orphanPoll) {
		err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			opened, _ := os.Stat(dir)
			return &Dir{path: dir, lock: lock, opened: opened}, nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) {
			return nil, errors.Join(fmt.Errorf("cannot lock state directory %s: %w", dir, err), lock.Close())
		}
		if time.Now().After(deadline) {
			return nil, errors.Join(fmt.Errorf("%w: %s", ErrInUse, dir), lock.Close())
		}
	}
}

// openLock opens the lock file. It writes only if there is none yet, so that a failing disk can still be locked.
func openLock(dir string) (*os.File, error) {
	path := filepath.Join(dir, lockFile)
	lock, err := os.OpenFile(path, os.O_RDWR, 0) // NFS locks only files that are open for writing
	if errors.Is(err, unix.EROFS) {
		lock, err = os.Open(path)
	}
	if !errors.Is(err, os.ErrNotExist) {
		return lock, err
	}
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
}

// The etcd child holds the lock as well. After an agent was killed its child
// sees the end of its input and is gone within about two seconds; only then may
// another agent touch the data.
const (
	orphanWait = 4 * time.Second
	orphanPoll = 50 * time.Millisecond
)

// Close unlocks the directory.
func (d *Dir) Close() error {
	if d.lock == nil {
		return nil
	}
	return d.lock.Close()
}

// Replaced reports whether the path no longer leads to the directory that was opened, as after a move, a deletion or a
// mount over it. Open files, among them etcd's, are then still those of the former directory.
func (d *Dir) Replaced() bool {
	now, err := os.Stat(d.path)
	return d.opened != nil && (errors.Is(err, os.ErrNotExist) || err == nil && !os.SameFile(d.opened, now))
}

// Lock returns the file that a child has to inherit as long as it works on the data.
func (d *Dir) Lock() *os.File { return d.lock }

// Path returns the path of a file of the directory.
func (d *Dir) Path(name ...string) string {
	return filepath.Join(append([]string{d.path}, name...)...)
}

func (d *Dir) read(name string, into any) error { return wholefile.ReadSealed(d.Path(name), into) }

// readOptional reads a file of the state directory dir. A missing file gives the zero value.
func readOptional[T any](dir, name string) (none T, err error) {
	var v T
	if err := wholefile.ReadSealed(filepath.Join(dir, name), &v); err != nil && !errors.Is(err, os.ErrNotExist) {
		return none, err
	}
	return v, nil
}

func (d *Dir) write(name string, v any) error {
	text, err := wholefile.Reseal(d.Path(name), v)
	if err != nil {
		return err
	}
	return d.WriteFile(d.Path(name), text, wholefile.Private().Mode)
}
