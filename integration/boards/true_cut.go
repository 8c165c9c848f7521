package boards

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// GiveCard makes the board's power cuts true from its next PowerOn: /etc, /var/lib and a disk from GiveDisk then lose
// all that was not synced. The board must be off.
func (b *Board) GiveCard() {
	b.lab.t.Helper()
	b.mustBeOff("given a card")
	Require(b.lab.t, map[string]string{"mkfs.ext4": "e2fsprogs"})
	b.carded = true
}

func (b *Board) volume() Volume { return Volume{b.dir, []string{"etc", "work", "lib"}} }

// unpack lets the host at the files of a board that is off.
func (b *Board) unpack() {
	b.lab.t.Helper()
	if err := b.volume().Unpack(); err != nil {
		b.lab.t.Fatal(err)
	}
}

// cutTruly is the power cut of a board with a card.
func (b *Board) cutTruly() error {
	root, images := fmt.Sprintf("/proc/%d/root", b.init()), map[string]string{}
	images[filepath.Join(root, "var/lib")] = b.volume().Image()
	if b.disk != "" {
		images[filepath.Join(root, stateDir)] = b.disk
	}
	// A process that waits for a frozen disk cannot stop.
	return errors.Join(b.resumeDisk(), CutTruly(b.init(), b.pids, images, b.kill))
}

// CutTruly stops the processes below a board's init, so that none sees its disk fail. Then it shuts the file systems
// down, which are given by a directory and their image, and calls kill, which waits for the board's end.
func CutTruly(init int, processes func() []int, images map[string]string, kill func() error) error {
	thaw, err := Freeze(init, processes)
	for dir, image := range images {
		err = errors.Join(err, LoseUnsynced(dir, image))
	}
	for _, pid := range processes() {
		_ = syscall.Kill(pid, syscall.SIGKILL) // before the thaw, which would let it run
	}
	killed := make(chan error)
	go func() { killed <- kill() }()
	// The nsenter above a stopped program stops too, perhaps late, and the board ends only when it has reaped that program.
	for tick := time.Tick(10 * time.Millisecond); ; {
		select {
		case <-tick:
			thaw()
		case failed := <-killed:
			err = errors.Join(err, failed)
			for _, image := range images {
				err = errors.Join(err, AwaitDetached(image))
			}
			return err
		}
	}
}

func (b *Board) pids() []int { return slices.Collect(maps.Keys(b.Processes())) }
