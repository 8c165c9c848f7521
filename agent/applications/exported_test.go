package applications

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// A reissue goes on if files are missing. It must not if it cannot read the settings, or it would drop them.
func TestAMissingFileHidesNoUnreadableOne(t *testing.T) {
	dir := t.TempDir()
	if _, err := ReadExported(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an empty directory: %v", err)
	}
	if err := os.Mkdir(filepath.Join(dir, envFile), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadExported(dir); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("with an unreadable %s: %v", envFile, err)
	}
}
