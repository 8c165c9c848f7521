package placing

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestRestoreFromBoot(t *testing.T) {
	write := func(t *testing.T, path, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		boot   string            // where the snapshot lies
		before map[string]string // beside the profile
	}{
		"a new card":                  {boot: "boot/firmware/restore.db"},
		"an older image, in capitals": {boot: "boot/RESTORE.DB.GZ"},
		"a power cut during the copy": {"boot/restore.db", map[string]string{"restore.db": "", "restore.db.tmp": "sn"}},
		"a power cut after the copy":  {"boot/restore.db", map[string]string{"restore.db": "snapshot"}},
		"the image has an older one":  {"boot/restore.db.gz", map[string]string{"restore.db": "older"}},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			config, boot := filepath.Join(root, "etc/muster"), filepath.Join(root, c.boot)
			write(t, boot, "snapshot")
			for name, text := range c.before {
				write(t, filepath.Join(config, name), text)
			}
			// The second start finds nothing to do.
			for _, want := range []string{boot, ""} {
				if from, err := RestoreFromBoot(config, root); from != want || err != nil {
					t.Fatalf("taken from %q, %v; want %q", from, err, want)
				}
				for _, path := range []string{RestoreFile(config), boot + ".imported"} {
					if got, err := os.ReadFile(path); string(got) != "snapshot" {
						t.Errorf("%s has %q, %v", path, got, err)
					}
				}
			}
		})
	}
}

// TestRestoreFromBootFails: after a failed copy the agent finds a file that it cannot use, and so founds nothing.
func TestRestoreFromBootFails(t *testing.T) {
	root := t.TempDir()
	config := filepath.Join(root, "etc/muster")
	if from, err := RestoreFromBoot(config, root); from != "" || err != nil || RestoreFile(config) != "" {
		t.Fatalf("without a snapshot: %q, %v, %q", from, err, RestoreFile(config))
	}
	if err := os.Mkdir(filepath.Join(root, "boot"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(filepath.Join(root, "boot/restore.db"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := RestoreFromBoot(config, root); err == nil || RestoreFile(config) == "" {
		t.Errorf("%v, and beside the profile lies %q", err, RestoreFile(config))
	}
}
