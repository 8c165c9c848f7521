package statedir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// LocalMedium says where dir lies if its files would be lost together with the state directory or the system's card,
// such as "in memory (tmpfs at /mnt)". It returns "" for another disk, for a share, and if the kernel does not tell.
// It blocks while the medium hangs.
func LocalMedium(dir, state string) string {
	table, _ := os.ReadFile("/proc/self/mountinfo") // without it, the device numbers still tell
	m := mounts{all: parseMounts(string(table))}
	if memory := m.memory(withoutLinks(dir)); memory != "" {
		return "in memory (" + memory + ")"
	}
	for _, disk := range m.disks(dir) {
		switch {
		case slices.Contains(m.disks(state), disk):
			return "on the same disk as this board's data (" + disk + ")"
		case slices.Contains(m.disks("/"), disk):
			return "on the same disk as the operating system (" + disk + ")"
		}
	}
	return ""
}

// InMemory names the in-memory file system that holds a path, such as "tmpfs at /etc". It returns "" for a disk, and if
// the kernel does not tell.
func InMemory(path string) string {
	m, _ := readMounts()
	return m.memory(withoutLinks(path))
}

func withoutLinks(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	return path
}

// disks names the whole disks that hold a path. It asks sysfs, because the service cannot see the devices in /dev.
func (m mounts) disks(path string) []string {
	var at unix.Stat_t
	if unix.Stat(path, &at) == nil && unix.Major(uint64(at.Dev)) != 0 {
		return disksBelow(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(uint64(at.Dev)), unix.Minor(uint64(at.Dev))))
	}
	// btrfs gives each subvolume a number that belongs to no disk.
	if dir, name := filepath.Split(m.under(withoutLinks(path)).source); dir == "/dev/" {
		return disksBelow("/sys/class/block/" + name)
	}
	return nil
}

// disksBelow follows a block device in sysfs through partitions, LUKS, LVM and RAID, and names the disks at the bottom.
func disksBelow(device string) (disks []string) {
	device, err := filepath.EvalSymlinks(device)
	if err != nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(device, "partition")); err == nil {
		device = filepath.Dir(device)
	}
	lower, _ := os.ReadDir(filepath.Join(device, "slaves")) // a plain disk has none
	if len(lower) == 0 {
		return []string{filepath.Base(device)}
	}
	for _, d := range lower {
		disks = append(disks, disksBelow(filepath.Join(device, "slaves", d.Name()))...)
	}
	return disks
}
