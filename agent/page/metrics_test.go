package page

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestMetricsAreDocumented holds the table in docs/monitoring.md to the metrics and their labels. It reads the source,
// because a scrape omits every metric whose value is unknown.
func TestMetricsAreDocumented(t *testing.T) {
	source, err := os.ReadFile("metrics.go")
	if err != nil {
		t.Fatal(err)
	}
	manual, err := os.ReadFile("../../docs/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	var exported, documented []string
	for _, m := range regexp.MustCompile(`\b(?:gauge|known)\("(\w+)"`).FindAllStringSubmatch(string(source), -1) {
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
		t.Errorf("the agent exports\n%v\ndocs/monitoring.md lists\n%v", exported, documented)
	}

	scrape := read(open(&board{status: rolling()}), "/metrics").Body.String()
	label := regexp.MustCompile(`(\w+)="`)
	for _, sample := range regexp.MustCompile(`(?m)^(muster_\w+)(.*)`).FindAllStringSubmatch(scrape, -1) {
		listed, found := labels[sample[1]]
		if !found {
			t.Errorf("docs/monitoring.md does not list %s", sample[1])
		}
		for _, m := range label.FindAllStringSubmatch(sample[2], -1) {
			if !strings.Contains(listed, "`"+m[1]+"`") {
				t.Errorf("docs/monitoring.md does not list the label %s of %s", m[1], sample[1])
			}
		}
	}
}
