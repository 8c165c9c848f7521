package main

import (
	"time"

	"muster/agent/control"
)

// These rates are rounded down from the figures in docs/reference/performance.md.
const (
	restoredPerMinute       = 200_000
	deletedPerMinute        = 1_000_000
	recoveredBytesPerMinute = 1 << 30
)

// keysEstimate returns a sentence on how long it takes to change that many keys, or "" if they are few.
func keysEstimate(keys, perMinute int64) string {
	if keys < 10_000 {
		return ""
	}
	return " That takes " + spanOnDisks(keys, perMinute)
}

// recoveryEstimate returns a sentence on how long a recovery takes. Only a snapshot's size is known beforehand.
func recoveryEstimate(heir control.Heir) string {
	if heir.Snapshot == nil {
		return "With up to 500 MB of data, the recovery takes " + spanOnDisks(500e6, recoveredBytesPerMinute)
	}
	return "The recovery takes " + spanOnDisks(heir.Snapshot.Size, recoveredBytesPerMinute)
}

func spanOnDisks(amount, perMinute int64) string {
	return roughly(time.Duration(amount*60/perMinute)*time.Second) + " on fast disks, and longer on SD cards."
}
