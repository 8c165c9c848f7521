package diagnosis

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestPage_MetricsPassPromtool, and the series that 0.5.0 had for the disk are still there.
func TestPage_MetricsPassPromtool(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{"promtool": "prometheus", "busybox": "busybox"})
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	var metrics string
	f.Eventually("the board has measured its disk", fleet.PageShows(f.Board(1), "metrics", &metrics, "\nmuster_quorum 1",
		"\nmuster_disk_sync_p50_seconds ", "\nmuster_disk_sync_p99_seconds ",
		"\nmuster_disk_sync_seconds{quantile=\"0.5\"} ", "\nmuster_disk_sync_seconds{quantile=\"0.99\"} "))
	check := exec.CommandContext(t.Context(), "promtool", "check", "metrics")
	check.Stdin = strings.NewReader(strings.TrimSpace(metrics) + "\n")
	if out, err := check.CombinedOutput(); err != nil {
		t.Errorf("promtool check metrics: %v\n%s", err, out)
	}
}

// Each key that differs is a warning of its own, and they share an ID.
func TestPage_TwoWarningsOfOneKind(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{"busybox": "busybox"})
	f := fleet.New(t, 2)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1})
	p.Quota, p.BackupEvery = "64MiB", time.Hour
	f.Rejoin(p, c.Standbys[0])
	f.Await("both name both keys", f.Boards(), outside.Says("`etcd.quota`", "`backup.every`"))
	f.Eventually("the scrape works", fleet.PageShows(c.Leader, "metrics", new(string), "\nmuster_quorum 1",
		`muster_warning{warning="settings"} 1`, `muster_warning_grade{grade="weak",warning="settings"} 1`))
	diagnosis.Await(f.Within(fleet.UntilTold), "that they differ", f.Boards(), diagnosis.Finds("settings", "etcd.quota"),
		diagnosis.Finds("settings", "backup.every"), diagnosis.Advises("agent profile set KEY=VALUE"), diagnosis.Count("broken", 0))
}
