package backup

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// As in "agent snapshot export -- gzip > FILE". An export counts as soon as feed has returned.
func TestFeed_WaitsForARedirectedOutput(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lab.db.gz")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := os.OpenFile(path, unix.O_PATH, 0) // a file that refuses a sync
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd := exec.Command("sh", "-c", "cat >/dev/null")
	cmd.Stdout = out
	if err := feed(cmd, strings.NewReader("snapshot")); !errors.Is(err, unix.EBADF) {
		t.Errorf("%v, want the error of the sync", err)
	}
}
