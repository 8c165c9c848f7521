package regular

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"
)

func TestOpen(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("file", []byte("text"), 0o600), os.Symlink("file", "link"),
		syscall.Mkfifo("fifo", 0o600), os.Symlink("fifo", "link-to-fifo")); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"file", "link"} {
		f, err := Open(path)
		if err != nil {
			t.Fatal(err)
		}
		if text, err := io.ReadAll(f); errors.Join(err, f.Close()) != nil || string(text) != "text" {
			t.Errorf("%s: %q, %v", path, text, err)
		}
	}
	for path, kind := range map[string]string{"fifo": "a pipe", "link-to-fifo": "a pipe", ".": "a directory",
		"/dev/zero": "a device"} {
		if _, err := Open(path); !errors.Is(err, ErrOtherKind) || !strings.HasSuffix(err.Error(), kind) {
			t.Errorf("%s: %v, want %s", path, err, kind)
		}
	}
	if _, err := Open("missing"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}
