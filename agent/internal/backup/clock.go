package backup

import (
	"os"
	"strings"
	"time"

	"muster/internal/linux"
)

// instant is a time that can be stored on a board without a clock. Within one boot the uptime measures exactly,
// whatever happens to the clock.
type instant struct {
	Boot string        `json:"boot"` // the kernel's ID of the boot
	Up   time.Duration `json:"up"`
	Wall time.Time     `json:"wall"`
}

// firstYear is the first year in which a clock can be right. A board without a battery starts in 1970.
const firstYear = 2025

// clock tells the instants of one boot.
type clock struct{ boot string }

func newClock() clock {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return clock{boot: time.Now().String()} // then each run of the agent counts as a boot
	}
	return clock{boot: strings.TrimSpace(string(boot))}
}

func (c clock) now() instant {
	return instant{Boot: c.boot, Up: linux.Uptime(), Wall: time.Now().Round(0)}
}

// since returns the time from then to i. Across a reboot that takes a clock that was set both times; without one, the
// uptime is all that is certain.
func (i instant) since(then instant) time.Duration {
	switch {
	case i.Boot == then.Boot:
		return max(i.Up-then.Up, 0)
	case then.Wall.Year() < firstYear:
		return i.Up
	}
	return max(i.Wall.Sub(then.Wall), i.Up)
}

// stepped reports whether the clock was set between two instants of one boot.
func (i instant) stepped(then instant) bool {
	return i.Boot == then.Boot && (i.Wall.Sub(then.Wall)-(i.Up-then.Up)).Abs() > time.Minute
}
