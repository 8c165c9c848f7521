package snapshots

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"muster/agent/control"
	"muster/integration/boards"
)

// TestCopyToAnotherMedium: a copy on the same card protects nothing, so a directory in which nothing is mounted is
// refused.
func TestCopyTo(t *testing.T) {
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	if err := store.begin(t.Context()); err != nil {
		t.Fatal(err)
	}
	packed := filepath.Join(store.dir, "packed"+part)
	if err := os.WriteFile(packed, []byte("of etcd"), 0o600); err != nil {
		t.Fatal(err)
	}
	known := control.Snapshot{Name: "0003-12", Cluster: "c", Revision: 12, Packed: 7}
	if err := store.keep(packed, known); err != nil {
		t.Fatal(err)
	}
	store.unlock()

	if err := store.Medium(t.TempDir()); !errors.Is(err, ErrNoMedium) {
		t.Errorf("to the same disk: %v", err)
	}
	if err := store.Medium("/no/such"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("to a directory that is not there: %v", err)
	}
	stick, err := os.MkdirTemp("/dev/shm", "stick")
	if errors.Is(err, fs.ErrNotExist) {
		boards.Refuse(t, "there is no /dev/shm here, a second file system")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(stick) })
	path, _, err := store.copyOut(t.Context(), known, stick, "pi-1", func() error { return nil })
	err = errors.Join(store.Medium(stick), err, store.NoteCopy(t.Context(), known.Name, path))
	if got, rerr := os.ReadFile(path); err != nil || rerr != nil || string(got) != "of etcd" ||
		path != filepath.Join(stick, "pi-1", "0003-12.db.gz") {
		t.Errorf("%s: %q, %v, %v", path, got, err, rerr)
	}
	if list, err := NewStore(filepath.Dir(path)).List(); err != nil || len(list) != 1 || list[0].Revision != 12 {
		t.Errorf("beside the copy: %+v, %v", list, err)
	}
	if list, err := store.List(); err != nil || len(list) != 1 || list[0].Copied != path {
		t.Errorf("the board does not know of the copy: %+v, %v", list, err)
	}
}

// With the state directory on a disk of its own, an empty mount point is on another device too: the system's card.
func TestMedium_IsNotTheRootFileSystem(t *testing.T) {
	if _, err := os.Stat("/dev/shm"); err != nil {
		boards.Refuse(t, "there is no /dev/shm here, a second file system")
	}
	if err := NewStore("/dev/shm/snapshots").Medium("/etc"); !errors.Is(err, ErrNoMedium) {
		t.Errorf("a directory of the root file system: %v", err)
	}
}
