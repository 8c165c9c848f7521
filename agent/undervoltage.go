package agent

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/hardware"
	"muster/agent/internal/wake"
	"muster/agent/statedir"
	"muster/internal/problem"
)

const (
	// supplyInterval is half the time for which the kernel shows a dip. The loop may sleep for longer than that.
	supplyInterval = time.Second
	// supplySearch is the wait before a second and last search for the sensor, whose module may load after the start.
	supplySearch = 30 * time.Second
	// dipMemory is how long a dip is reported. It spans a nightly job that overloads the supply.
	dipMemory = 24 * time.Hour
)

// powerWatch samples the under-voltage sensor.
type powerWatch struct {
	latest atomic.Pointer[control.Power] // nil without a sensor
}

// run returns when ctx ends, or early on a board without the sensor.
func (w *powerWatch) run(ctx context.Context, root string, dir *statedir.Dir, log zerolog.Logger) {
	supply, found := hardware.FindSupply(root)
	if !found && wake.Sleep(ctx, supplySearch) {
		supply, found = hardware.FindSupply(root)
	}
	if !found {
		return
	}
	kept, err := dir.Power()
	if err != nil {
		log.Warn().Err(err).Msg("could not read the under-voltage history, so events from before this start are not " +
			"reported. No action is needed")
	}
	until := time.Now().Add(time.Duration(kept.HoursLeft) * time.Hour)
	for awake := true; awake; awake = wake.Sleep(ctx, supplyInterval) {
		low := supply.Low()
		if low != nil && *low {
			until = time.Now().Add(dipMemory)
		}
		// In whole hours, so that the card gets two writes an hour at most, however often the voltage dips.
		if hours := int((max(time.Until(until), 0) + time.Hour - 1) / time.Hour); hours != kept.HoursLeft {
			kept.HoursLeft = hours
			if err := dir.KeepPower(kept); err != nil {
				log.Warn().Err(err).Msg("could not save the under-voltage history, so the under-voltage warning may " +
					"be inaccurate after the agent restarts. Check this board's disk")
			}
		}
		w.latest.Store(&control.Power{Low: low, Dipped: kept.HoursLeft > 0, Celsius: supply.Celsius()})
	}
}

// warning returns the problem of a recent dip, if there was one.
func (w *powerWatch) warning() problem.Problem {
	if p := w.latest.Load(); p == nil || !p.Dipped {
		return problem.Problem{}
	}
	return problem.UnderVoltage.Found("the kernel has reported under-voltage, which can reboot a board and damage " +
		"its SD card")
}
