package datafile

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// TestWithDatabaseUnlocks: a child that is forked while the database is open shares its lock until the exec.
func TestWithDatabaseUnlocks(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	b, err := bolt.Open(path, 0o600, nil)
	if err != nil || b.Close() != nil {
		t.Fatal(err)
	}
	err = WithDatabase(path, &bolt.Options{ReadOnly: true}, func(*bolt.DB) error {
		for fd := range 1024 {
			if name, _ := os.Readlink(fmt.Sprint("/proc/self/fd/", fd)); name == path {
				inherited, err := syscall.Dup(fd)
				t.Cleanup(func() { syscall.Close(inherited) })
				return err
			}
		}
		return os.ErrNotExist
	})
	if err != nil {
		t.Fatal(err)
	}
	if b, err = bolt.Open(path, 0o600, &bolt.Options{Timeout: 1}); err != nil || b.Close() != nil {
		t.Errorf("the lock is left: %v", err)
	}
}
