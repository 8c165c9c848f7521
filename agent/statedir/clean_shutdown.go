package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"muster/agent/wholefile"
)

// An agent that has just started asks the other boards whether its disk is older than its member: nothing on a disk
// says so. It need not ask where the agent before it ended in order and nobody has touched the files since. A note in
// the run directory says that. The directory is empty after each boot; a container may keep it, so the note names the
// boot too.

// The releases compare the whole note, so it has no room for a format version. Another layout needs another name.
const untouchedFile = "untouched"

// LeaveUntouched writes the note. To be called when nothing writes to the state directory any more.
func (d *Dir) LeaveUntouched(runDir string) error {
	stamps, err := d.fileStamps()
	if err != nil {
		return err
	}
	return wholefile.Write(filepath.Join(runDir, untouchedFile), []byte(stamps), 0o600)
}

// FoundUntouched reports whether all files lie as LeaveUntouched saw them. The note is good for one start: an agent
// that is killed leaves none.
func (d *Dir) FoundUntouched(runDir string) bool {
	path := filepath.Join(runDir, untouchedFile)
	note, err := os.ReadFile(path)
	if err != nil || os.Remove(path) != nil {
		return false
	}
	stamps, err := d.fileStamps()
	return err == nil && stamps == string(note)
}

// lie describes how the member's data and what the board has promised lie on the disk. Whatever is put back in their
// place has another inode or a later time of change, which nobody can set.
func (d *Dir) fileStamps() (string, error) {
	var b strings.Builder
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", fmt.Errorf("how the state lies: %w", err)
	}
	b.Write(boot)
	for _, name := range []string{"board.json", "founding.json", "etcd"} {
		err := filepath.WalkDir(d.Path(name), func(path string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			info, err := e.Info()
			if err != nil {
				return err
			}
			s := info.Sys().(*syscall.Stat_t)
			fmt.Fprintln(&b, path, s.Ino, s.Size, s.Ctim.Sec, s.Ctim.Nsec)
			return nil
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", fmt.Errorf("how the state lies: %w", err)
		}
	}
	return b.String(), nil
}
