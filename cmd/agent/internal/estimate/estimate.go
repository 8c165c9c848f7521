// Package estimate tells the user roughly how long a restore, a deletion or a recovery will take, before they confirm
// it.
package estimate

import (
	"fmt"
	"math"
	"time"

	"muster/agent/control"
	"muster/internal/plain"
)

// The rates are rounded down from integration/bench/README.md. That of a recovery leaves time to unpack a snapshot.
const (
	RestoredPerMinute       = 200_000
	DeletedPerMinute        = 1_000_000
	RecoveredBytesPerMinute = 2 << 30
)

// Keys returns a sentence on how long it takes to change that many keys, or "" if they are few.
func Keys(keys, perMinute int64) string {
	if keys < 10_000 {
		return ""
	}
	return " That takes " + spanOnDisks(keys, perMinute)
}

// Recovery returns a sentence on how long a recovery takes. Only a snapshot's size is known beforehand.
func Recovery(source control.RecoverySource) string {
	if source.Snapshot == nil {
		return "With up to 500 MB of data, the recovery takes " + spanOnDisks(500e6, RecoveredBytesPerMinute)
	}
	return "The recovery takes " + spanOnDisks(source.Snapshot.Size, RecoveredBytesPerMinute)
}

func spanOnDisks(amount, perMinute int64) string {
	return Roughly(time.Duration(amount*60/perMinute)*time.Second) + " on fast disks, and longer on SD cards."
}

// Roughly rounds a duration so that it does not read like a promise.
func Roughly(d time.Duration) string {
	switch {
	case d < time.Minute:
		return "less than a minute"
	case d < 20*time.Minute:
		return "about " + plain.Count(int(math.Round(d.Minutes())), "minute")
	case d < 100*time.Minute:
		return fmt.Sprintf("about %.0f minutes", d.Round(5*time.Minute).Minutes())
	case d < 48*time.Hour:
		return fmt.Sprintf("about %.0f hours", math.Round(d.Hours()))
	}
	return fmt.Sprintf("about %.0f days", math.Round(d.Hours()/24))
}
