package agent

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/statedir"
	"muster/internal/wholefile"
)

// The following helpers read and write a state directory directly, bypassing package statedir.

func newDir(t *testing.T) *statedir.Dir {
	t.Helper()
	d, err := statedir.Open(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

// dirOf is the state directory of a board that is off.
func dirOf(t *testing.T, path string) *statedir.Dir {
	t.Helper()
	d, err := statedir.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	d.Close()
	return d
}

func put(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// write makes a file as package statedir would.
func write(d *statedir.Dir, name string, v any) error {
	return wholefile.WriteSealed(wholefile.Private(), d.Path(name), v)
}

// filesOf is the content of all files of the state directory but the lock, by path.
func filesOf(t *testing.T, d *statedir.Dir) map[string]string {
	t.Helper()
	found := map[string]string{}
	err := filepath.WalkDir(d.Path(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || e.Name() == "lock" {
			return err
		}
		b, err := os.ReadFile(path)
		found[strings.TrimPrefix(path, d.Path()+"/")] = string(b)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// onDisk is board.json.
func onDisk(t *testing.T, d *statedir.Dir) statedir.Record {
	t.Helper()
	b, err := d.Identity()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// archiveNames are the entries of the archive; none if there is no archive.
func archiveNames(t *testing.T, d *statedir.Dir) []string {
	t.Helper()
	list, err := os.ReadDir(d.Path("archive"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	var names []string
	for _, e := range list {
		names = append(names, e.Name())
	}
	return names
}

// block makes writes of a state file fail until undo is called, by putting a non-empty directory at the path of its
// temporary file.
func block(t *testing.T, d *statedir.Dir, name string) (undo func()) {
	t.Helper()
	way := d.Path(name + ".tmp")
	if err := os.MkdirAll(filepath.Join(way, "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.RemoveAll(way); err != nil {
			t.Fatal(err)
		}
	}
}
