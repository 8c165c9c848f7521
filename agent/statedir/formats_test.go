package statedir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// Commands that work without an agent, such as adopt and eject, rely on Open.
func TestOpenRefusesANewerFileAndUnlocks(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "etcd", "owner.json")
	put(t, file, `{"format": 3}`)
	if _, err := Open(dir); !errors.Is(err, ErrNewer) {
		t.Fatalf("opened with %v", err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	d, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Close(); err != nil {
		t.Error(err)
	}
}
