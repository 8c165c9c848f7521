package wholefile

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"muster/integration/boards"
)

func TestWriteLeavesTheOldFileWhenItFails(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "board.json")
	if err := Write(path, []byte("old"), 0o600); err != nil {
		t.Fatal(err)
	}
	// A directory where the temporary file belongs, and not an empty one.
	if err := os.MkdirAll(filepath.Join(path+".tmp", "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Write(path, []byte("new"), 0o600); err == nil {
		t.Error("the write is said to have worked")
	}
	if b, err := os.ReadFile(path); err != nil || string(b) != "old" {
		t.Errorf("left %q, %v; want the old file", b, err)
	}
}

// A kill right after the file is in place must not leave one that the service cannot
// read: nobody would come back to open it.
func TestWriteForSetsTheReaderBeforeTheRename(t *testing.T) {
	if os.Geteuid() != 0 {
		boards.Refuse(t, "only root may give a file to another group")
	}
	defer unix.Umask(unix.Umask(0o077))
	path := filepath.Join(t.TempDir(), "profile.yaml")
	seen := make(chan os.FileInfo)
	go func() {
		info, err := os.Stat(path)
		for err != nil {
			info, err = os.Stat(path)
		}
		seen <- info
	}()
	if err := WriteFor(Reader{GID: 12345, Mode: 0o640}, path, []byte("secret")); err != nil {
		t.Fatal(err)
	}
	info := <-seen
	if gid := info.Sys().(*syscall.Stat_t).Gid; gid != 12345 || info.Mode() != 0o640 {
		t.Errorf("it was there with mode %v and group %d", info.Mode(), gid)
	}
}

func TestWriteReplacesALeftOver(t *testing.T) {
	path := filepath.Join(t.TempDir(), "board.json")
	if err := os.WriteFile(path+".tmp", []byte("half of a longer content"), 0o444); err != nil {
		t.Fatal(err)
	}
	if err := Write(path, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil || info.Mode() != 0o600 || info.Size() != 3 {
		t.Errorf("got %v, %v", info, err)
	}
	if left, _ := filepath.Glob(path + ".*"); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}
