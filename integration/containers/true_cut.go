package containers

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"muster/integration/boards"
)

// GiveCard makes the board's power cuts true from its next PowerOn: its root file system and a disk from GiveDisk then
// lose all that was not synced. The board must be off.
func (b *Board) GiveCard() {
	b.t.Helper()
	if b.isOn() {
		b.t.Fatalf("board %d is on; cut its power before it is given a card", b.Index)
	}
	boards.Require(b.t, map[string]string{"mkfs.ext4": "e2fsprogs"})
	b.carded = true
}

func (b *Board) volume() boards.Volume {
	return boards.Volume{Dir: b.dir, Parts: []string{"upper", "work"}}
}

// pack makes the card's file system. ext4 protects a rename only over a file of its own, so /etc is copied there.
func (b *Board) pack() error {
	if _, err := os.Stat(b.volume().Image()); !b.carded || err == nil {
		return nil
	}
	if !b.hasEtc {
		for layer := range strings.SplitSeq(b.base, ":") {
			// tar keeps the files and whiteouts of the layers above, and tells no error for them.
			const script = `[ ! -d "$1/etc" ] || tar -C "$1" -c etc | tar -C "$2" -x --skip-old-files --numeric-owner`
			if out, err := exec.Command("sh", "-c", script, "sh", layer, b.upper("")).CombinedOutput(); err != nil {
				return fmt.Errorf("copy /etc: %w: %s", err, out)
			}
		}
		b.hasEtc = true
	}
	return b.volume().Pack()
}

// powerCut loses what a board with a card has not synced. A container that has ended by itself has flushed all.
func (b *Board) powerCut() error {
	b.mu.Lock()
	p := b.power
	b.mu.Unlock()
	if p == nil || !b.carded {
		return b.kill()
	}
	below, init := boards.Descendants(p.unshare.Process.Pid), initBelow(p.unshare.Process.Pid)
	if init == 0 || len(below) == 0 {
		return errors.Join(b.kill(), boards.AwaitDetached(b.volume().Image()), boards.AwaitDetached(b.diskImage()))
	}
	root := fmt.Sprintf("/proc/%d/root", below[0])
	images := map[string]string{filepath.Join(root, b.volume().MountPoint()): b.volume().Image()}
	if _, missing := os.Stat(b.diskImage()); missing == nil {
		images[filepath.Join(root, b.dir, "root/var/lib/muster")] = b.diskImage()
	}
	return boards.CutTruly(below[0], func() []int { return boards.InNamespaceOf(init) }, images, b.kill)
}
