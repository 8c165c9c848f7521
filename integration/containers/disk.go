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
	b.format(b.diskImage(), mib)
}

// stickDir is where a board mounts its USB stick.
const stickDir = "/mnt/stick"

// GiveStick gives the board an empty USB stick of so many MiB, from its next PowerOn. It stays when the board is flashed.
func (b *Board) GiveStick(mib int) {
	b.t.Helper()
	b.format(filepath.Join(b.dir, "stick"), mib)
}

func (b *Board) format(image string, mib int) {
	b.t.Helper()
	boards.Require(b.t, map[string]string{"mkfs.ext4": "e2fsprogs"})
	out, err := exec.Command("mkfs.ext4", "-q", "-F", image, fmt.Sprint(mib, "M")).CombinedOutput()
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
