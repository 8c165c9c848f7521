package etcd

import (
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

func TestUsedSize(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Dir(DatabasePath(dir)), 0o700); err != nil {
		t.Fatal(err)
	}
	db, err := bolt.Open(DatabasePath(dir), 0o600, &bolt.Options{InitialMmapSize: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucket(make([]byte, 30_000))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	_ = db.View(func(tx *bolt.Tx) error {
		if got, err := UsedSize(dir); got != tx.Size() {
			t.Errorf("%d bytes, want %d: %v", got, tx.Size(), err)
		}
		return nil
	})
}
