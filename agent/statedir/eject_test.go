package statedir

import (
	"os"
	"path/filepath"
	"testing"

	"muster/bootstrap"
	"muster/internal/wholefile"
)

// otherDisk returns a directory to which the state directory's data cannot be renamed.
func otherDisk(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "eject")
	if err != nil {
		t.Skip("no second file system:", err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	probe := filepath.Join(t.TempDir(), "probe")
	if put(t, probe, ""); os.Rename(probe, filepath.Join(dir, "probe")) == nil {
		t.Skip("/dev/shm is no second file system")
	}
	return dir
}

func mustBeEjected(t *testing.T, d *Dir, b Record, out, keys string) {
	t.Helper()
	if got, err := os.ReadFile(filepath.Join(out, "data", "db")); err != nil || string(got) != keys {
		t.Errorf("the copy has %q: %v", got, err)
	}
	if wholefile.Exists(d.Path("etcd")) || b.Intent.Do != bootstrap.IntentLeft {
		t.Errorf("the original can still start, or the board has not left: %+v", b)
	}
}

func TestEjectToAnotherDiskTwice(t *testing.T) {
	d := newDir(t)
	for _, life := range []string{"a1", "a2"} {
		b, out := Record{ID: "a", Life: life}, otherDisk(t)
		put(t, d.Path("etcd", "db"), life)
		if err := d.Eject(&b, out, "data", nil); err != nil {
			t.Error(err)
		}
		mustBeEjected(t, d, b, out, life)
	}
}

// TestEjectToAnotherDiskIsCutOff stops an eject at each of its renames, by a file that is in the way.
func TestEjectToAnotherDiskIsCutOff(t *testing.T) {
	for _, step := range []string{"the original", "the copy"} {
		t.Run(step, func(t *testing.T) {
			d, b, out := newDir(t), Record{ID: "a", Life: "a1"}, otherDisk(t)
			put(t, d.Path("etcd", "db"), "keys")
			obstacle := map[string]string{"the original": d.ejected(b), "the copy": filepath.Join(out, "data")}[step]
			put(t, obstacle, "")
			if d.Eject(&b, out, "data", nil) == nil || os.RemoveAll(obstacle) != nil {
				t.Fatal("the eject was not stopped")
			}
			if wholefile.Exists(filepath.Join(out, "data")) || wholefile.Exists(d.Path("etcd")) != (step == "the original") {
				t.Error("the copy gets its name before the original has lost its own")
			}
			placed, err := d.PlaceEjected(b, out, "data")
			if err == nil && placed {
				err = d.EndEject(&b)
			} else if err == nil {
				err = d.Eject(&b, out, "data", nil)
			}
			if err != nil {
				t.Error(err)
			}
			mustBeEjected(t, d, b, out, "keys")
		})
	}
}
