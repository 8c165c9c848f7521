package upgrade

import (
	"fmt"
	"testing"

	"muster/internal/rollout"
)

func TestSightOfUnit(t *testing.T) {
	for name, c := range map[string]struct {
		active, sub, result, restart string
		want                         rollout.Sight
	}{
		"running":           {"active", "running", "success", "always", rollout.Sight{}},
		"stopping":          {"deactivating", "stop-sigterm", "success", "always", rollout.Sight{Excused: true}},
		"stopped":           {"inactive", "dead", "success", "always", rollout.Sight{Excused: true}},
		"stopped uncleanly": {"failed", "failed", "exit-code", "always", rollout.Sight{Excused: true}},
		"the first start":   {"activating", "start", "success", "always", rollout.Sight{Excused: true}},
		"a later start":     {"activating", "start", "success", "always", rollout.Sight{Restarts: 4}},
		"the watchdog":      {"deactivating", "stop-watchdog", "watchdog", "always", rollout.Sight{}},
		"a start limit":     {"failed", "failed", "start-limit-hit", "always", rollout.Sight{GaveUp: true}},
		"no restart":        {"failed", "failed", "exit-code", "no", rollout.Sight{GaveUp: true}},
	} {
		if got := observeUnit(fmt.Sprintf("ActiveState=%s\nSubState=%s\nResult=%s\nRestart=%s\nNRestarts=%d\n",
			c.active,
			c.sub, c.result, c.restart, c.want.Restarts)); got != c.want {
			t.Errorf("%s: excused %v, given up %v, %d restarts", name, got.Excused, got.GaveUp, got.Restarts)
		}
	}
}
