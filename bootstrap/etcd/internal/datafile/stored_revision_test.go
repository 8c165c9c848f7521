package datafile

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// The database stays open, as in a running member. It grows from a bucket inside its parent's page to several levels.
func TestStoredRevision(t *testing.T) {
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	revision := int64(0)
	for _, want := range []int64{0, 2, 3, 50, 20000} {
		err := db.Update(func(tx *bolt.Tx) error {
			// Small buckets fill the root, until that needs a branch page too.
			for _, name := range []string{"alarm", "auth", "authRoles", "cluster", "lease", "members", "meta"} {
				b, _ := tx.CreateBucketIfNotExists([]byte(name))
				if err := b.Put([]byte("x"), make([]byte, min(want*15, 900))); err != nil {
					return err
				}
			}
			keys, err := tx.CreateBucketIfNotExists([]byte("key"))
			for ; revision < want && err == nil; revision++ {
				key := append(binary.BigEndian.AppendUint64(nil, uint64(revision+1)), "_\x00\x00\x00\x00\x00\x00\x00\x00"...)
				err = keys.Put(key, make([]byte, 100))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := StoredRevision(path); got != want || err != nil {
			t.Errorf("revision %d (%v), want %d", got, err, want)
		}
	}

	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"empty": nil, "truncated": whole[:2*os.Getpagesize()],
		"zeroed": make([]byte, 1<<16)} {
		damaged := filepath.Join(t.TempDir(), "db")
		if err := os.WriteFile(damaged, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := StoredRevision(damaged); err == nil {
			t.Errorf("%s: revision %d without an error", name, got)
		}
	}
}
