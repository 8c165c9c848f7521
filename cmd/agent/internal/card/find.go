package card

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// Computer is where cards are looked for.
type Computer struct {
	Root string // "/", except in tests
	User string
}

// Open reads the boot partition at dir, or the only one that is mounted if dir is "".
func (pc Computer) Open(dir string) (Card, error) {
	if dir == "" {
		return pc.find()
	}
	if pc.bootsFrom(dir) {
		return Card{}, exit.Refuse(dir+" is this computer's own boot partition", problem.CardIsOwn.Remedy())
	}
	c, err := Read(dir)
	if err != nil {
		return Card{}, exit.Usage("name the folder where the card's boot partition is mounted",
			"cannot read the card: %v", err)
	}
	return c, nil
}

func (pc Computer) find() (Card, error) {
	var cards []Card
	var dirs, denied []string
	for _, dir := range pc.mounted() {
		if pc.bootsFrom(dir) || slices.ContainsFunc(dirs, func(seen string) bool { return sameFolder(seen, dir) }) {
			continue
		}
		// Most volumes are no cards, and some are not this user's to read.
		if c, err := Read(dir); err == nil && c.isBootPartition() {
			cards = append(cards, c)
			dirs = append(dirs, dir)
		} else if errors.Is(err, fs.ErrPermission) && !slices.Contains(denied, dir) {
			denied = append(denied, dir)
		}
	}
	if len(cards) == 0 && len(denied) > 0 {
		return Card{}, exit.Fail("found no readable boot partition of an SD card. You do not have permission to read "+
			strings.Join(denied, ", "), problem.CardDenied.Remedy())
	}
	switch len(cards) {
	case 0:
		return Card{}, exit.Fail("found no mounted boot partition of an SD card", problem.NoCard.Remedy())
	case 1:
		return cards[0], nil
	}
	return Card{}, exit.Refuse(fmt.Sprintf("found %d cards: %s", len(cards), strings.Join(dirs, ", ")),
		problem.SeveralCards.Remedy())
}

// mounted returns the FAT file systems of Linux, and the folders in which desktops mount removable disks.
func (pc Computer) mounted() (dirs []string) {
	table, _ := os.ReadFile(filepath.Join(pc.Root, "proc/self/mounts")) // macOS has none
	for _, dir := range fatMounts(string(table)) {
		dirs = append(dirs, filepath.Join(pc.Root, dir))
	}
	parents := []string{"Volumes"}
	if pc.User != "" {
		parents = append(parents, "media/"+pc.User, "run/media/"+pc.User)
	}
	for _, parent := range parents {
		volumes, _ := os.ReadDir(filepath.Join(pc.Root, parent)) // each system has only one of them
		for _, volume := range volumes {
			dirs = append(dirs, filepath.Join(pc.Root, parent, volume.Name()))
		}
	}
	return dirs
}

// fatMounts returns the mount points of FAT file systems in a table like fstab(5).
func fatMounts(table string) (dirs []string) {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) > 2 && slices.Contains([]string{"vfat", "msdos", "fuse.fusefat"}, fields[2]) {
			dirs = append(dirs, unescape.Replace(fields[1]))
		}
	}
	return dirs
}

// bootsFrom compares the folders themselves, so it sees through links, bind mounts and second mounts.
func (pc Computer) bootsFrom(dir string) bool {
	return slices.ContainsFunc([]string{"boot", "boot/firmware", "boot/efi", "efi"}, func(own string) bool {
		return sameFolder(filepath.Join(pc.Root, own), dir)
	})
}

func sameFolder(one, other string) bool {
	a, errA := os.Stat(one)
	b, errB := os.Stat(other)
	return errA == nil && errB == nil && os.SameFile(a, b)
}
