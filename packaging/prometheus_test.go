package packaging

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestAlerts holds the alerts to what Prometheus itself understands, and to rules_test.yaml.
func TestAlerts(t *testing.T) {
	need(t, "promtool")
	for _, args := range [][]string{{"check", "rules", "rules.yaml"}, {"test", "rules", "rules_test.yaml"}} {
		cmd := exec.Command("promtool", args...)
		cmd.Dir = "prometheus"
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %v: %v\n%s", args, err, out)
		}
	}
}

// TestMetricsExist: alerts and dashboard ask for figures that the agent has. Prometheus takes any name for a right one.
func TestMetricsExist(t *testing.T) {
	source, err := os.ReadFile("../agent/page/metrics.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"rules.yaml", "rules_test.yaml", "dashboard.json"} {
		text, err := os.ReadFile("prometheus/" + file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, ".json") && !json.Valid(text) {
			t.Errorf("%s is no JSON", file)
		}
		names := regexp.MustCompile(`\bmuster_([a-z0-9_]+)`).FindAllSubmatch(text, -1)
		if len(names) < 5 {
			t.Errorf("%s names only %d figures", file, len(names))
		}
		for _, name := range names {
			if !strings.Contains(string(source), `"`+string(name[1])+`"`) {
				t.Errorf("%s asks for muster_%s, which there is not", file, name[1])
			}
		}
	}
}
