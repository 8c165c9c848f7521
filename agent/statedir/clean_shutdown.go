package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"muster/internal/linux"
	"muster/internal/wholefile"
)

// A starting agent asks the other boards whether its disk was rolled back, because the disk itself cannot show that. It
// skips the question if the previous agent shut down cleanly and no file has changed since. Otherwise a lone voter
// would wait a minute at each restart for boards that are not there. A note in the run directory records the clean
// shutdown. That directory is normally empty after a boot, but a container may preserve it, so the note includes the
// boot ID.

// Every release compares the whole note, so it has no room for a format version. A new layout needs a new file name.
const untouchedFile = "untouched"

// LeaveUntouched records a clean shutdown. Call it after the last write to the state directory.
func (d *Dir) LeaveUntouched(runDir string) error {
	stamps, err := d.fileStamps()
	if err != nil {
		return err
	}
	return wholefile.Write(filepath.Join(runDir, untouchedFile), []byte(stamps), 0o600)
}

// FoundUntouched reports whether no file has changed since LeaveUntouched. It consumes the note, so an agent that is
// killed leaves none.
func (d *Dir) FoundUntouched(runDir string) bool {
	path := filepath.Join(runDir, untouchedFile)
	note, err := os.ReadFile(path)
	if err != nil || os.Remove(path) != nil {
		return false
	}
	stamps, err := d.fileStamps()
	return err == nil && stamps == string(note)
}

// fileStamps lists the boot ID and the inode, size and ctime of the member's data, the board's record and its founding
// promises. A file restored from a copy has another inode or a later ctime, which cannot be set.
func (d *Dir) fileStamps() (string, error) {
	var b strings.Builder
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", fmt.Errorf("cannot read the kernel's boot ID: %w", err)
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
			fmt.Fprintln(&b, path, s.Ino, s.Size, linux.Changed(s).Sec, linux.Changed(s).Nsec)
			return nil
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", fmt.Errorf("cannot inspect the files in the state directory: %w", err)
		}
	}
	return b.String(), nil
}
