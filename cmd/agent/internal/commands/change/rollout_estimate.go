package change

import (
	"slices"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/estimate"
	"muster/internal/rollout"
)

// What a board is assumed to need beside its health check. These are allowances for an SD card, not measurements.
const (
	typicalRestart = 10 * time.Second
	typicalUpgrade = 30 * time.Second // dpkg and the restart
	typicalReboot  = time.Minute
	// typicalHandover lengthens the check of the first voter with a new version, which counts only while it leads.
	typicalHandover = 5 * time.Second
)

// rolloutEstimate says how long a change of these boards takes if nothing fails, such as "about 10 minutes".
func rolloutEstimate(kind rollout.Kind, boards []control.Report) string {
	return estimate.Roughly(rolloutDuration(kind, boards))
}

func rolloutDuration(kind rollout.Kind, boards []control.Report) (total time.Duration) {
	var standbys []time.Duration
	for _, b := range boards {
		if d := boardDuration(kind, b); b.Role == "standby" {
			standbys = append(standbys, d)
		} else {
			total += d
		}
	}
	if kind == rollout.Package && len(standbys) < len(boards) {
		total += typicalHandover
	}
	for passed := 0; passed < len(standbys); {
		// A standby passes alone and then hosts a batch, except for the first, which goes before the voters.
		total += standbys[passed]
		passed++
		if n := min(rollout.BatchSize(len(standbys), passed), len(standbys)-passed); n > 0 && passed > 1 {
			total += slices.Max(standbys[passed : passed+n])
			passed += n
		}
	}
	return total
}

// boardDuration uses the board's present settings, because a change never sets the terms of its own health check.
func boardDuration(kind rollout.Kind, b control.Report) time.Duration {
	healthyFor, _ := time.ParseDuration(b.Settings["rollout.healthy_for"]) // "auto" and no value give the default
	check := rollout.Gate{HealthyFor: healthyFor}.Of(kind).HealthyFor
	switch kind {
	case rollout.Package:
		return typicalUpgrade + check
	case rollout.Reboot:
		return typicalReboot + check
	}
	return typicalRestart + check
}
