package statedir

import (
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A write may wait long behind others on a slow card. The disk hangs if the device completes nothing for hangAfter
// meanwhile, or if the wait lasts hangAnyway. The latter stays well below the unit's WatchdogSec=.
const (
	hangAfter  = 4 * time.Second
	hangAnyway = 30 * time.Second
)

// wait follows one wait for a disk. The zero value has not begun.
type wait struct {
	since, moved time.Time
	completed    string // the device's counters at moved
}

// hangs takes one look at the device's counters, and reports whether the wait has become a hang.
func (w *wait) hangs(now time.Time, completed string) bool {
	if w.since.IsZero() {
		w.since, w.moved, w.completed = now, now, completed
	}
	if completed != w.completed || completed == "" { // unknown counters prove no standstill
		w.moved, w.completed = now, completed
	}
	return now.Sub(w.moved) >= hangAfter || now.Sub(w.since) >= hangAnyway
}

// deviceStat names the kernel's statistics of the block device that holds a path, or returns "".
func deviceStat(path string) string {
	var at unix.Stat_t
	if unix.Stat(path, &at) != nil {
		return ""
	}
	return fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(uint64(at.Dev)), unix.Minor(uint64(at.Dev)))
}

// completed returns how many reads, writes, discards and flushes a device has completed, or "" if that is not known. A
// write can wait long behind a card's first trim. Older kernels lack the last two (Linux, Documentation/block/stat.rst).
func completed(stat string) (counts string) {
	text, _ := os.ReadFile(stat)
	fields := strings.Fields(string(text))
	for _, i := range []int{0, 4, 11, 15} {
		if len(fields) > max(i, 4) {
			counts += fields[i] + " "
		}
	}
	return counts
}
