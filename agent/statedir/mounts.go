package statedir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
)

// Storage is what keeps a state directory, for bootstrap.Disk. Empty strings mean that
// nothing is wrong with it, or that nobody can tell.
type Storage struct {
	Memory string // what keeps it in memory
	Fixed  string // what keeps data directories from being renamed into the archive

	errorsFile string
	errors     int
	counted    time.Time // when errors was read
}

// Storage looks at the mounts. They are read once in the life of an agent: its lock is in the
// directory that was there when it started, and a file system that is mounted over it
// later counts from the next start on.
func (d *Dir) Storage(log zerolog.Logger) Storage {
	dir, err := filepath.EvalSymlinks(d.path)
	m, readErr := readMounts()
	if err := errors.Join(err, readErr); err != nil {
		log.Warn().Err(err).Msg("could not determine whether the state directory is on a RAM disk. The agent assumes " +
			"that it is not. Check that the directory is on a disk, or a power cut will erase its data")
		return Storage{errorsFile: errorsFile("/sys", d.path)}
	}
	s := m.keeps(dir)
	s.errorsFile = errorsFile("/sys", dir)
	return s
}

// readMounts returns as much as it could read, also with an error.
func readMounts() (mounts, error) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	boot, bootErr := os.ReadFile("/proc/cmdline")
	overlaid := slices.Contains(strings.Fields(string(boot)), "boot=overlay")
	return mounts{all: parseMounts(string(text)), overlaid: overlaid}, errors.Join(err, bootErr)
}

// mount is one line of /proc/self/mountinfo, see proc_pid_mountinfo(5).
type mount struct {
	id, parent   string
	point        string // where it is mounted
	kind, source string
	upper        string // of an overlay: the directory that takes what is written
	readOnly     bool   // the file system itself, whatever this mount allows
}

type mounts struct {
	all []mount
	// overlaid says that the kernel was booted with boot=overlay.
	overlaid bool
}

func parseMounts(text string) []mount {
	plain := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	var all []mount
	for line := range strings.Lines(text) {
		own, of, _ := strings.Cut(strings.TrimSpace(line), " - ")
		place, super := strings.Fields(own), strings.Split(of, " ")
		if len(place) < 5 || len(super) < 3 {
			continue
		}
		m := mount{id: place[0], parent: place[1], point: plain.Replace(place[4]), kind: super[0],
			source: plain.Replace(super[1])}
		for option := range strings.SplitSeq(super[2], ",") {
			m.readOnly = m.readOnly || option == "ro"
			if upper, is := strings.CutPrefix(option, "upperdir="); is {
				m.upper = plain.Replace(upper)
			}
		}
		all = append(all, m)
	}
	return all
}

// under is the mount that a path without links lies on; the zero value if the root is not
// among them. It goes down from the root as the kernel does: of two mounts on the way the
// outer one, if it came later, hides the inner one.
func (m mounts) under(path string) mount {
	on := mount{}
	for _, x := range m.all {
		if x.point == "/" && (x.parent == x.id ||
			!slices.ContainsFunc(m.all, func(p mount) bool { return p.id == x.parent })) {
			on = x
		}
	}
	for {
		next := mount{}
		for _, x := range m.all {
			inside := x.point == "/" || path == x.point || strings.HasPrefix(path, x.point+"/")
			if x.parent == on.id && x.id != on.id && inside && (next.id == "" || len(x.point) < len(next.point)) {
				next = x
			}
		}
		if next.id == "" {
			return on
		}
		on = next
	}
}

// superblockReadOnly reports whether the file system that holds a path is read-only for all of its mounts.
func superblockReadOnly(path string) (readOnly, known bool) {
	text, err := os.ReadFile("/proc/self/mountinfo")
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	on := mounts{all: parseMounts(string(text))}.under(path)
	return on.readOnly, err == nil && on.id != ""
}

// stacked is how deep overlays lie over each other at most (FILESYSTEM_MAX_STACK_DEPTH of
// Linux), and the file system below them.
const stacked = 3

// keeps says how a state directory is kept, by its path without links.
func (m mounts) keeps(dir string) Storage {
	return Storage{Memory: cmp.Or(m.memory(dir), m.memory(filepath.Join(dir, "etcd"))), Fixed: m.fixed(dir)}
}

// memory says what keeps a directory in memory, or "".
func (m mounts) memory(path string) string {
	over := ""
	for range stacked {
		on := m.under(path)
		name := filepath.Base(on.source)
		switch {
		case slices.Contains([]string{"tmpfs", "ramfs", "rootfs"}, on.kind):
			return on.kind + " at " + on.point + over
		case strings.HasPrefix(on.source, "/dev/zram"), strings.HasPrefix(on.source, "/dev/ram"):
			return name + " at " + on.point + over
		case on.upper == "":
			return ""
		}
		over += fmt.Sprintf(" under the overlay at %s", on.point)
		if _, err := os.Lstat(on.upper); err != nil {
			// In a container it is a directory of the host, of which nothing is known here.
			// Raspberry Pi OS before bookworm leaves its tmpfs behind in the initramfs.
			if m.overlaid && on.point == "/" && on.upper == "/upper/data" {
				return "tmpfs" + over
			}
			return ""
		}
		path = on.upper
	}
	return ""
}

// fixed names the first directory of the state directory from or to which no data
// directory can be renamed, because that is another file system or a link; "" if none is.
func (m mounts) fixed(dir string) string {
	own := m.under(dir)
	data := filepath.Join(dir, "etcd")
	if info, err := os.Lstat(data); err == nil && info.Mode()&fs.ModeSymlink != 0 {
		return data + " is a symbolic link"
	}
	if m.under(data).id != own.id {
		return data + " is a mount point"
	}
	archive := filepath.Join(dir, "archive")
	if to, err := filepath.EvalSymlinks(archive); err == nil && m.under(to).id != own.id {
		return archive + " is on another file system"
	}
	return ""
}
