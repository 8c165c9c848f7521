package containers

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/outside"
)

// followDoctor runs the doctor's hints that need systemd. The scenarios on namespace boards run the others.
func followDoctor(t *testing.T, all []*Board) {
	var standby *Board
	for _, b := range all {
		if s, err := view(t.Context(), b); err == nil && s.Board.Role == "standby" {
			standby = b
		}
	}
	if standby == nil {
		t.Fatal("no board is a standby")
	}
	leader := leaderOf(t, all)
	awaitHint := func(on *Board, hint string, want bool) {
		t.Helper()
		eventually(t, fmt.Sprintf("doctor names %q: %t", hint, want), func(ctx context.Context) error {
			out, stderr, _ := on.Exec(ctx, "agent", "doctor", "-o", "json")
			if !strings.Contains(out, `"findings"`) || strings.Contains(out, hint) != want {
				return fmt.Errorf("%s%s", out, stderr)
			}
			return nil
		})
	}

	must(t, standby, "systemctl", "stop", "muster")
	awaitHint(standby, "`agent service status`", true)
	if out, stderr, _ := standby.Exec(t.Context(), "agent", "service", "status"); !strings.Contains(out, "inactive") {
		t.Errorf("agent service status does not say that the service is stopped: %s%s", out, stderr)
	}
	start := "on " + standby.Hostname() + ":  agent service start"
	awaitHint(leader, start, true)
	must(t, standby, "agent", "service", "start")
	await(t, "the standby is back", all, outside.Settled(3, len(all)-3))
	awaitHint(leader, start, false)

	const rename = "hostnamectl set-hostname NAME"
	must(t, standby, "hostname", leader.Hostname())
	awaitHint(leader, rename, true)
	must(t, standby, "sh", "-c", strings.Replace(rename, "NAME", standby.Hostname(), 1))
	awaitHint(leader, rename, false)
}
