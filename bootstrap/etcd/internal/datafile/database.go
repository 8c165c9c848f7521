package datafile

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	bolt "go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// LockWait is how long to wait for the lock of a database; a server that is
// just ending gives it up within it.
const LockWait = 300 * time.Millisecond

// LongLockWait is how long to wait for a server that is just ending.
const LongLockWait = 2 * time.Second

// Walk reads every page that holds keys, in this goroutine. bbolt does the same
// to find free pages when it opens a database for writing, but in a goroutine of
// its own (db.go, freepages), where a damaged page would be the end of this
// process: no one can recover there.
func Walk(path string) error {
	return View(path, LongLockWait, func(tx *bolt.Tx) error {
		return tx.ForEach(func(_ []byte, bucket *bolt.Bucket) error {
			return bucket.ForEach(func(_, _ []byte) error { return nil })
		})
	})
}

// Writable opens as etcd does (server/storage/backend/config_linux.go): with
// other settings bbolt would write its list of free pages at once.
func Writable() *bolt.Options {
	return &bolt.Options{Timeout: LongLockWait, NoFreelistSync: true, FreelistType: bolt.FreelistMapType}
}

// View calls f in a read-only transaction, after waiting at most so long for the database's lock.
func View(path string, wait time.Duration, f func(*bolt.Tx) error) error {
	return WithDatabase(path, &bolt.Options{ReadOnly: true, Timeout: wait}, func(b *bolt.DB) error { return b.View(f) })
}

// Update calls f in a transaction that is synced.
func Update(path string, f func(*bolt.Tx) error) error {
	return WithDatabase(path, Writable(), func(b *bolt.DB) error { return b.Update(f) })
}

// WithDatabase opens a database that must be there, calls f and closes it. What
// bbolt answers with panics and faults becomes an error.
func WithDatabase(path string, o *bolt.Options, f func(*bolt.DB) error) (err error) {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.Size() == 0 {
		// bbolt would make a new database of it.
		return errors.New("the database is empty")
	}
	var file *os.File
	lock := -1
	o.OpenFile = func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		if file, err = os.OpenFile(name, flag&^os.O_CREATE, mode); err == nil {
			lock, _ = unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, 0) // -1 leaves the lock to bbolt
		}
		return file, err
	}
	// bbolt only closes a read-only file. Its lock would live on in a child that is being forked, and after a panic in
	// what bbolt has mapped.
	defer func() {
		_ = unix.Flock(lock, unix.LOCK_UN)
		_ = unix.Close(lock)
	}()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the database cannot be read, and appears to be damaged: %v", p)
			if file != nil {
				_ = file.Close() // fails if bbolt has closed it
			}
		}
	}()
	b, err := bolt.Open(path, 0o600, o)
	if err != nil {
		return fmt.Errorf("cannot open database: %w", err)
	}
	defer func() { err = cmp.Or(err, b.Close()) }()
	return f(b)
}
