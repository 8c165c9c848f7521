package diagnosis

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

// etcdNoLeader is the rule of that name in etcd's mixin (contrib/mixin), without its minute of waiting.
const etcdNoLeader = `groups:
  - name: etcd
    rules:
      - alert: etcdNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0
`

// TestPage_StockAlertsOfEtcd: etcd's own alerts fire in a real Prometheus, with the configuration of the manual and
// with that of `agent env`.
func TestPage_StockAlertsOfEtcd(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, map[string]string{"prometheus": "prometheus", "promtool": "prometheus"})
	manual, err := os.ReadFile("../../../docs/operate/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	documented := regexp.MustCompile(`(?s)\n    scrape_configs:.*?\n    rule_files`).FindString(string(manual))
	f := fleet.New(t, 3)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, Page: "0.0.0.0:7980"})
	b := f.Board(1)
	token := regexp.MustCompile(`token=(\S+)`).FindStringSubmatch(f.Must(b, "agent", "page"))[1]
	configs := []string{
		strings.NewReplacer("\n    rule_files", "\n", "\n    ", "\n", "ca.pem", fleet.StateDir+"pki/ca.pem", "TOKEN",
			token,
			"10.0.0.211", b.Address()).Replace(documented),
		f.Must(b, "agent", "env", "--format", "prometheus"),
	}
	b.WriteFile("/run/etcd.rules", []byte(etcdNoLeader), 0o644)
	for i, config := range configs {
		name := fmt.Sprintf("/run/prometheus%d", i)
		b.WriteFile(name+".yml", []byte(config+"\nrule_files: [/run/etcd.rules]\n"+
			"global: {scrape_interval: 3s, evaluation_interval: 1s}\n"), 0o600)
		b.StartCommand("prometheus", "--log.level=warn", "--config.file="+name+".yml", "--storage.tsdb.path="+name,
			fmt.Sprintf("--web.listen-address=127.0.0.1:909%d", i))
	}
	await := func(query, want string) {
		for i := range configs {
			f.Eventually(query, func(ctx context.Context) error {
				out, errs, _ := b.Exec(ctx, "promtool", "query", "instant", fmt.Sprintf("http://127.0.0.1:909%d", i),
					query)
				if !strings.Contains(out, "=> "+want+" @") {
					return fmt.Errorf("configuration %d: want %s: %s%s", i, want, out, errs)
				}
				return nil
			})
		}
	}
	await(`count(muster_snapshot_lag_seconds{job="muster"} <= muster_snapshot_lag_limit_seconds)`, "3")
	f.Board(2).PowerCut()
	f.Board(3).PowerCut()
	await(`ALERTS{alertname="etcdNoLeader", alertstate="firing", board="`+b.Hostname+`"}`, "1")
}
