package page

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"muster/agent/control"
	"muster/internal/problem"
)

// TestMetricsAreDocumented holds the table in docs/operate/monitoring.md to the metrics and their labels. It reads the
// source, because a scrape omits every metric whose value is unknown.
func TestMetricsAreDocumented(t *testing.T) {
	source, err := os.ReadFile("metrics.go")
	if err != nil {
		t.Fatal(err)
	}
	manual, err := os.ReadFile("../../docs/operate/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	var exported, documented []string
	call := regexp.MustCompile(`\b(?:gauge|known)\("(\w+)"`)
	for _, m := range call.FindAllStringSubmatch(string(source), -1) {
		exported = append(exported, "muster_"+m[1])
	}
	labels := map[string]string{}
	row := regexp.MustCompile("(?m)^\\| `(muster_\\w+)` \\| gauge \\|([^|]*)\\|")
	for _, m := range row.FindAllStringSubmatch(string(manual), -1) {
		documented, labels[m[1]] = append(documented, m[1]), m[2]
	}
	slices.Sort(exported)
	slices.Sort(documented)
	if exported = slices.Compact(exported); len(exported) == 0 || !slices.Equal(exported, documented) {
		t.Errorf("the agent exports\n%v\ndocs/operate/monitoring.md lists\n%v", exported, documented)
	}

	scrape := read(open(&board{status: rolling()}), "/metrics").Body.String()
	label := regexp.MustCompile(`(\w+)="`)
	for _, sample := range regexp.MustCompile(`(?m)^(muster_\w+)(.*)`).FindAllStringSubmatch(scrape, -1) {
		listed, found := labels[sample[1]]
		if !found {
			t.Errorf("docs/operate/monitoring.md does not list %s", sample[1])
		}
		for _, m := range label.FindAllStringSubmatch(sample[2], -1) {
			if !strings.Contains(listed, "`"+m[1]+"`") {
				t.Errorf("docs/operate/monitoring.md does not list the label %s of %s", m[1], sample[1])
			}
		}
	}
}

// TestMetricsPassTheLinter of `promtool check metrics`, with the figures that a young fleet does not have yet.
func TestMetricsPassTheLinter(t *testing.T) {
	s := rolling()
	warn(&s, "disk/slow", "the disk is slow", problem.Remedy{})
	s.Board.Power = &control.Power{Low: new(true), Celsius: new(61.5)}
	s.Board.Disk = &control.Disk{P50: 2, P99: 12, Written: new(int64(5_000_000)), Worn: new(0.25)}
	fresh := control.Freshness{Revision: new(int64(7)), Age: new(int64(1)), Lag: new(int64(1)), Limit: new(int64(1))}
	s.Backup, s.BackupAge = &control.Backup{Revision: 7}, &control.BackupAge{Snapshot: fresh, Copy: fresh}
	scrape := read(open(&board{status: s}), "/metrics").Body.String()
	if problems, err := promlint.New(strings.NewReader(scrape)).Lint(); err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}
	for _, want := range []string{"muster_disk_sync_p50_seconds 0.002", "muster_disk_sync_p99_seconds 0.012"} {
		if !strings.Contains(scrape, "\n"+want+"\n") {
			t.Errorf("no %s in\n%s", want, scrape)
		}
	}
}

// A board can have several warnings of one kind, and Prometheus refuses a scrape that has a series twice.
func TestWarningsOfOneKindAreOneSeries(t *testing.T) {
	var s control.Status
	for _, w := range []problem.Problem{{ID: "later", Grade: problem.Weak}, {ID: "later", Grade: problem.Broken},
		{ID: "later", Grade: problem.Weak}, {ID: "power", Grade: problem.Weak}} {
		b := &s.Board
		b.Warnings, b.WarningIDs = append(b.Warnings, w.ID), append(b.WarningIDs, w.ID)
		b.WarningDetails = append(b.WarningDetails, w)
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(figures{s, time.Now()})
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if series := family.GetName(); strings.HasPrefix(series, "muster_warning") {
				for _, label := range m.GetLabel() {
					series += " " + label.GetValue()
				}
				got = append(got, series)
			}
		}
	}
	want := []string{"muster_warning later", "muster_warning power", "muster_warning_grade broken later",
		"muster_warning_grade weak power"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
