package change

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/internal/rollout"
)

func gatedBoards(voters, standbys int, healthyFor string) []control.Report {
	values := map[string]string{"rollout.healthy_for": healthyFor}
	return append(slices.Repeat([]control.Report{{Role: "voter", Settings: values}}, voters),
		slices.Repeat([]control.Report{{Role: "standby", Settings: values}}, standbys)...)
}

func TestRolloutEstimate(t *testing.T) {
	for _, c := range []struct {
		name    string
		kind    rollout.Kind
		boards  []control.Report
		seconds time.Duration
		want    string
	}{
		{"no boards", rollout.Package, nil, 0, "less than a minute"},
		{"settings", rollout.Settings, gatedBoards(3, 1, "auto"), 160, "about 3 minutes"},
		{"an upgrade", rollout.Package, gatedBoards(3, 1, "auto"), 605, "about 10 minutes"},
		{"no voter has to lead", rollout.Package, gatedBoards(0, 2, "auto"), 300, "about 5 minutes"},
		{"a reboot", rollout.Reboot, gatedBoards(3, 1, "auto"), 720, "about 12 minutes"},
		{"no settings reported", rollout.Settings, make([]control.Report, 2), 80, "about 1 minute"},
		{"a short check", rollout.Settings, gatedBoards(3, 1, "1s"), 44, "less than a minute"},
		{"boards differ", rollout.Reboot, append(gatedBoards(3, 0, "1m"), gatedBoards(0, 1, "2h")...), 7620,
			"about 2 hours"},
		{"the longest check", rollout.Settings, gatedBoards(3, 0, "24h"), 259230, "about 3 days"},
		{"too few for batches", rollout.Reboot, gatedBoards(3, 19, "auto"), 22 * 180, "about 65 minutes"},
		// The standbys go as 1, 1+2, 1+5, 1+5 and 1+3.
		{"batches", rollout.Reboot, gatedBoards(3, 20, "auto"), 12 * 180, "about 35 minutes"},
	} {
		if d, got := rolloutDuration(c.kind, c.boards), rolloutEstimate(c.kind, c.boards); d != c.seconds*time.Second ||
			got != c.want {
			t.Errorf("%s: %v, %q; want %d s, %q", c.name, d, got, c.seconds, c.want)
		}
	}
}

func TestRestartTextCountsTheBoardsThatChange(t *testing.T) {
	apply := control.EditionRequest{Values: map[string]string{"rollout.healthy_for": "1h"}}
	for _, c := range []struct {
		request control.EditionRequest
		boards  []control.Report
		want    string
	}{
		{apply, gatedBoards(3, 1, "auto"), "on 4 boards, one at a time (about 3 minutes)"},
		{apply, append(gatedBoards(3, 0, "1h"), gatedBoards(0, 1, "auto")...), "on 1 board (less than a minute)"},
		{apply, gatedBoards(3, 1, "1h"), "without restarting"},
		{apply, gatedBoards(3, 20, "auto"), "in batches"},
		{control.EditionRequest{Back: true}, gatedBoards(3, 0, "auto"), "on 3 boards, one at a time (about 2 minutes)"},
	} {
		if got := restartText(c.request, c.boards); !strings.Contains(got, c.want) {
			t.Errorf("%q lacks %q", got, c.want)
		}
	}
}
