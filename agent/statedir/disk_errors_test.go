package statedir

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestErrorsOfItsOwnDisk: the kernel counts them for each file system, by the name of its disk.
func TestErrorsOfItsOwnDisk(t *testing.T) {
	sys, dir := t.TempDir(), t.TempDir()
	var at unix.Stat_t
	if err := unix.Stat(dir, &at); err != nil {
		t.Fatal(err)
	}
	number := fmt.Sprintf("%d:%d", unix.Major(at.Dev), unix.Minor(at.Dev))
	for _, path := range []string{"dev/block", "fs/ext4/mmcblk0p2", "fs/ext4/sda1"} {
		if err := os.MkdirAll(filepath.Join(sys, path), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if got := errorsFile(sys, dir); got != "" {
		t.Errorf("%q for what lies on no disk", got)
	}
	if err := os.Symlink("../../devices/mmc/mmcblk0p2", filepath.Join(sys, "dev/block", number)); err != nil {
		t.Fatal(err)
	}
	s := Storage{errorsFile: errorsFile(sys, dir)}
	now := time.Now()
	if got := s.Errors(now); got != 0 {
		t.Errorf("%d errors where nobody counts", got)
	}
	for disk, errors := range map[string]string{"mmcblk0p2": "3\n", "sda1": "5\n"} {
		if err := os.WriteFile(filepath.Join(sys, "fs/ext4", disk, "errors_count"), []byte(errors), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := s.Errors(now.Add(errorsEvery)); got != 3 {
		t.Errorf("%d errors, want 3", got)
	}
	if err := os.Remove(s.errorsFile); err != nil {
		t.Fatal(err)
	}
	if got := s.Errors(now.Add(2 * errorsEvery)); got != 3 {
		t.Errorf("%d errors while the count cannot be read, want the last one", got)
	}
}
