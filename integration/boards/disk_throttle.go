package boards

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// ThrottleDisk lets the programs that run on the board, and their children, make so many writes a second to its own
// disk. It lasts until the power is cut. The test is skipped on a host without the blkio controller of cgroup v1.
func (b *Board) ThrottleDisk(writesPerSecond int) {
	b.lab.t.Helper()
	b.throttle(b.init(), "blkio.throttle.write_iops_device", writesPerSecond)
}

// LimitDisk is ThrottleDisk in bytes a second.
func (b *Board) LimitDisk(bytesPerSecond int) {
	b.lab.t.Helper()
	b.LimitDiskOf(b.init(), bytesPerSecond)
}

// LimitDiskOf is LimitDisk for a machine inside the board: it runs in the board's Cgroups, has
// the process pid, and has mounted a disk itself. 0 ends the limit.
func (b *Board) LimitDiskOf(pid, bytesPerSecond int) {
	b.lab.t.Helper()
	b.throttle(pid, "blkio.throttle.write_bps_device", bytesPerSecond)
}

func (b *Board) throttle(init int, setting string, rate int) {
	t := b.lab.t
	t.Helper()
	loop, err := loopDeviceOf(init)
	if err != nil {
		t.Fatal(err)
	}
	group := filepath.Join(cgroupRoot, "blkio", b.lab.namespace(b.Index))
	limit := filepath.Join(group, setting)
	if _, err := b.Cgroups(); err != nil || !exists(limit) {
		// Not Refuse: nothing that can be installed brings cgroup v1 to a host without it.
		t.Skipf("the host has no blkio controller for board %d: %v", b.Index, err)
	}
	device, err := os.ReadFile(filepath.Join("/sys/block", loop, "dev"))
	if err == nil {
		err = os.WriteFile(limit, fmt.Appendf(nil, "%s %d", strings.TrimSpace(string(device)), rate), 0)
	}
	for pid := range b.Processes() {
		moved := os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0)
		if !errors.Is(moved, syscall.ESRCH) {
			err = errors.Join(err, moved)
		}
	}
	if err != nil {
		t.Fatalf("throttle the disk of board %d: %v", b.Index, err)
	}
}
