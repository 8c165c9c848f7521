package start

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/placing"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
)

// TestJoinFromBootErasesTheSnapshot covers a new card, and one that 0.5.0 has left its snapshot on.
func TestJoinFromBootErasesTheSnapshot(t *testing.T) {
	for _, name := range []string{"restore.db", "restore.db.imported"} {
		root := t.TempDir()
		config, boot := filepath.Join(root, "etc/muster"), filepath.Join(root, "boot/firmware")
		for _, dir := range []string{config, boot} {
			if err := os.MkdirAll(dir, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		clitest.MustWrite(t, filepath.Join(boot, name), []byte("values"))
		if name == "restore.db.imported" {
			clitest.MustWrite(t, filepath.Join(config, "restore.db"), []byte("values"))
		}
		blocks, err := os.Open(filepath.Join(boot, name)) // an open file shows what stays on the disk
		if err != nil {
			t.Fatal(err)
		}
		defer blocks.Close()

		code, out, errs := newTestApp(t).Do(t, "join", "--from-boot", "--boot-root", root, "--config-dir", config)
		if code != exit.Done || !strings.Contains(out, "erased from the boot partition") || errs != "" {
			t.Errorf("%s: exit %d\nstdout: %s\nstderr: %s", name, code, out, errs)
		}
		if left, err := os.ReadDir(boot); len(left) > 0 || err != nil {
			t.Errorf("%s: the boot partition still has %v, %v", name, left, err)
		}
		if got, err := io.ReadAll(blocks); string(got) != "\x00\x00\x00\x00\x00\x00" {
			t.Errorf("%s: its blocks have %q, %v", name, got, err)
		}
		if got, err := os.ReadFile(placing.RestoreFile(config)); string(got) != "values" {
			t.Errorf("%s: the private copy has %q, %v", name, got, err)
		}
	}
}
