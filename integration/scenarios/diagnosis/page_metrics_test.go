package diagnosis

import (
	"os/exec"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

func TestPage_MetricsPassPromtool(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{"promtool": "prometheus", "busybox": "busybox"})
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	var metrics string
	f.Eventually("the board has measured its disk", fleet.PageShows(f.Board(1), "metrics", &metrics, "\nmuster_quorum 1",
		"\nmuster_disk_sync_p50_seconds ", "\nmuster_disk_sync_p99_seconds "))
	check := exec.CommandContext(t.Context(), "promtool", "check", "metrics")
	check.Stdin = strings.NewReader(strings.TrimSpace(metrics) + "\n")
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}
