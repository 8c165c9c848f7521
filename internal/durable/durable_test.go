package durable

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// What a power cut leaves is tested on boards, by the scenarios whose names begin with TestCut.

func mustHold(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != text {
		t.Errorf("%s holds %q, %v; want %q", path, got, err, text)
	}
	mustHaveMode(t, path, mode)
}

func mustHaveMode(t *testing.T, path string, mode os.FileMode) {
	t.Helper()
	if info, err := os.Stat(path); err != nil || info.Mode() != mode {
		t.Errorf("%s is %v, %v; want %v", path, info, err, mode)
	}
}

func mustLack(t *testing.T, path string) {
	t.Helper()
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("%s is there: %v", path, err)
	}
}

func TestReplace(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	for name, prepare := range map[string]func(path string) error{
		"a file":     func(path string) error { return os.WriteFile(path, []byte("a longer old text"), 0o600) },
		"no file":    func(string) error { return nil },
		"a leftover": func(path string) error { return os.WriteFile(path+Temporary, []byte("half of a text"), 0o400) },
		"a linked file": func(path string) error {
			return errors.Join(os.WriteFile(path, nil, 0o644), os.Link(path, path+".other"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "muster.service")
			if err := errors.Join(prepare(path), Replace(path, 0o644, Bytes([]byte("new")))); err != nil {
				t.Fatal(err)
			}
			mustHold(t, path, "new", 0o644)
			mustLack(t, path+Temporary)
			// The old file itself was not written to, so it was whole until the rename.
			if other, err := os.ReadFile(path + ".other"); err == nil && len(other) > 0 {
				t.Errorf("the old file became %q", other)
			}
		})
	}
}

func TestAWriteThatFailsLeavesNoTrace(t *testing.T) {
	path, full := filepath.Join(t.TempDir(), "file"), errors.New("full")
	half := func(f *os.File) error { return errors.Join(Bytes([]byte("half"))(f), full) }
	if err := Create(path, 0o600, half); !errors.Is(err, full) {
		t.Errorf("Create: %v", err)
	}
	mustLack(t, path)
	if err := Create(path, 0o600, Bytes([]byte("old"))); err != nil {
		t.Fatal(err)
	}
	if err := Create(path, 0o600, Bytes(nil)); !errors.Is(err, fs.ErrExist) {
		t.Errorf("Create over a file: %v", err)
	}
	if err := Replace(path, 0o644, half); !errors.Is(err, full) {
		t.Errorf("Replace: %v", err)
	}
	mustHold(t, path, "old", 0o600)
	mustLack(t, path+Temporary)
}

func TestMkdirAll(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o077))
	base := t.TempDir()
	if err := errors.Join(os.Chmod(base, 0o700), MkdirAll(base+"/a/b/", 0o755), MkdirAll(base, 0o755),
		os.WriteFile(base+"/file", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for path, mode := range map[string]os.FileMode{"": 0o700, "/a": 0o755, "/a/b": 0o755} {
		mustHaveMode(t, base+path, os.ModeDir|mode)
	}
	for _, path := range []string{"/file", "/file/below"} {
		if err := MkdirAll(base+path, 0o755); !errors.Is(err, syscall.ENOTDIR) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestWhatNeedsNoSyncIsNoError(t *testing.T) {
	absent := filepath.Join(t.TempDir(), "no", "file")
	r, w, err := os.Pipe()
	if err == nil {
		err = errors.Join(SettleOpen(w), r.Close(), w.Close(), Remove(absent), FileSystems(absent))
	}
	if err != nil {
		t.Error(err)
	}
	if err := Sync(absent); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Sync of no file: %v", err)
	}
}
