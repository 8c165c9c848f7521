package containers

import (
	"fmt"
	"os/exec"
	"path/filepath"

	"muster/integration/boards"
)

// GiveDisk gives the board an empty file system of so many MiB for /var/lib/muster, from its next PowerOn until it is
// flashed.
func (b *Board) GiveDisk(mib int) {
	b.t.Helper()
	boards.Require(b.t, map[string]string{"mkfs.ext4": "e2fsprogs"})
	out, err := exec.Command("mkfs.ext4", "-q", "-F", b.diskImage(), fmt.Sprint(mib, "M")).CombinedOutput()
	if err != nil {
		b.t.Fatalf("board %d: mkfs.ext4: %v: %s", b.Index, err, out)
	}
}

func (b *Board) diskImage() string { return filepath.Join(b.dir, "disk") }

// LimitDisk lets the board write so many bytes a second to the disk from GiveDisk; 0 ends the limit.
func (b *Board) LimitDisk(bytesPerSecond int) {
	b.t.Helper()
	b.wired.LimitDiskOf(b.init(), bytesPerSecond)
}
