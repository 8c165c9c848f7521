package systemd

import (
	"errors"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"muster/internal/linux"
)

// ClockSet reports whether the time of day is known to come from a time server or a hardware clock. A board with
// neither goes on from the time of its last shutdown, or from the date of its image.
func ClockSet() bool {
	set, _ := clockSource(os.DirFS("/"), time.Now())
	return set || linux.ClockSynchronized()
}

// ClockUnset reports whether it is known to come from neither.
func ClockUnset() bool {
	_, unset := clockSource(os.DirFS("/"), time.Now())
	return unset && !linux.ClockSynchronized()
}

// clockSource knows a clock to be unset only while systemd-timesyncd runs. Of chrony, or of a container's host, only
// adjtimex(2) tells, which the agent's sandbox forbids.
func clockSource(root fs.FS, now time.Time) (set, unset bool) {
	_, errService := fs.Stat(root, "run/systemd/timesync")
	_, errSynced := fs.Stat(root, "run/systemd/timesync/synchronized")
	// A hardware clock without a battery starts in 1970, and systemd then advances only the system's clock.
	text, _ := fs.ReadFile(root, "sys/class/rtc/rtc0/since_epoch")
	seconds, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	set = errSynced == nil || err == nil && now.Sub(time.Unix(seconds, 0)).Abs() < 10*time.Minute
	return set, !set && errService == nil && errors.Is(errSynced, fs.ErrNotExist)
}
