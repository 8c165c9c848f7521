package diagnosis

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestPage_PrometheusFollowsTheFleet: it is given one board's address and the token, finds all others, and the alerts
// of the package fire when a voter is gone.
func TestPage_PrometheusFollowsTheFleet(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	boards.Require(t, map[string]string{"prometheus": "prometheus", "promtool": "prometheus"})
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Page: "0.0.0.0:7980"})
	b, dead := c.Standbys[0], c.Followers[0]
	address, err := url.Parse(strings.TrimSpace(f.Must(b, "agent", "page")))
	if err != nil || address.Host != b.Address()+":7980" {
		t.Fatalf("agent page says %v: %v", address, err)
	}
	rules, err := os.ReadFile("../../../packaging/prometheus/rules.yaml")
	if err != nil {
		t.Fatal(err)
	}
	b.WriteFile("/tmp/rules.yaml", regexp.MustCompile(`for: \S+`).ReplaceAll(rules, []byte("for: 0s")), 0o644)
	b.WriteFile("/tmp/prometheus.yaml", fmt.Appendf(nil, `global: {scrape_interval: 1s, evaluation_interval: 1s}
scrape_configs:
  - job_name: muster
    scheme: https
    tls_config: &ca {ca_file: /var/lib/muster/pki/ca.pem}
    authorization: &token {type: Bearer, credentials: %s}
    http_sd_configs:
      - {url: "https://%s/sd", refresh_interval: 1s, tls_config: *ca, authorization: *token}
rule_files: [rules.yaml]
`, address.Query().Get("token"), address.Host), 0o600)
	b.StartCommand("prometheus", "--config.file=/tmp/prometheus.yaml", "--storage.tsdb.path=/tmp/prometheus",
		"--web.listen-address=127.0.0.1:9090", "--log.level=warn")
	counts := func(query string, want int) func(context.Context) error {
		return func(ctx context.Context) error {
			out, stderr, code := b.Exec(ctx, "promtool", "query", "instant", "http://127.0.0.1:9090",
				"count("+query+")")
			if code != 0 || !strings.Contains(out, fmt.Sprintf("=> %d @", want)) {
				return fmt.Errorf("want %d of %s: %s%s", want, query, out, stderr)
			}
			return nil
		}
	}
	f.Eventually("all boards tell of themselves", counts("muster_board_info", 4))
	f.Eventually("each member's etcd too", counts("etcd_server_has_leader == 1", 3))
	boards.Vanish(dead)
	for _, alert := range []string{"MusterNoMargin", "MusterBoardGone"} {
		f.Eventually(alert, counts(fmt.Sprintf(`ALERTS{alertname=%q, alertstate="firing", cluster="lab"}`, alert), 1))
	}
	f.Within(2*fleet.Patience).Eventually("the others keep what they saw", func(ctx context.Context) error {
		type event struct{ Kind, Name string }
		var events []event
		out, stderr, _ := b.Exec(ctx, "agent", "events", "-o", "json")
		if json.Unmarshal([]byte(out), &events) != nil || !slices.Contains(events, event{"writes", "yes"}) ||
			!slices.Contains(events, event{"gone", dead.Hostname}) {
			return fmt.Errorf("%s%s", out, stderr)
		}
		return nil
	})
}

// TestPage_TheSwitchIsOffBriefly ends the outage before gossip has found every board gone.
func TestPage_TheSwitchIsOffBriefly(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	boards.Require(t, map[string]string{"curl": "curl"})
	f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	timelineMatches := func(pattern string) func(context.Context) error {
		return func(ctx context.Context) error {
			for _, b := range f.Boards() {
				page, _, _ := b.Exec(ctx, "curl", "-s", "--noproxy", "*", "http://127.0.0.1:7980/")
				if !regexp.MustCompile(pattern).MatchString(page) {
					events, _, _ := b.Run(ctx, "events")
					return fmt.Errorf("the page of %s lacks %q; its events:\n%s", b.Hostname, pattern, events)
				}
			}
			return nil
		}
	}
	f.Eventually("a quiet start", timelineMatches(`(?s)No interruption seen.*the cluster accepts writes`))
	for _, b := range f.Boards() {
		b.Unplug()
	}
	time.Sleep(16 * time.Second) // the length of the fault
	for _, b := range f.Boards() {
		b.Plug()
	}
	f.Await("whole", f.Boards(), outside.Settled(3, 2))
	f.Eventually("every page shows it", timelineMatches(`(Stopped on this board|This board could not reach a quorum) for \d+ seconds`))
}
