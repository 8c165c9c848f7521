package boards

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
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

// loseUnsynced begins a true power cut. The programs are stopped first, so that none sees its disk fail.
func (b *Board) loseUnsynced() error {
	err := b.resumeDisk() // a process that waits for a frozen disk cannot stop
	_, stopped := b.freeze()
	root := fmt.Sprintf("/proc/%d/root", b.init())
	err = errors.Join(err, stopped, LoseUnsynced(filepath.Join(root, "var/lib"), b.volume().Image()))
	if b.disk != "" {
		err = errors.Join(err, LoseUnsynced(filepath.Join(root, stateDir), b.disk))
	}
	return err
}

func (b *Board) freeze() (thaw func(), err error) {
	return Freeze(b.init(), func() []int { return slices.Collect(maps.Keys(b.Processes())) })
}
