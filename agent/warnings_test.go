package agent

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/api"
	"muster/discovery"
	"muster/internal/problem"
)

func TestWarningNamesWhoKeepsThePortBusy(t *testing.T) {
	now := time.Now()
	refused := func(host, why string, ago time.Duration) discovery.Rejection {
		return discovery.Rejection{Address: netip.MustParseAddr(host), Why: why, Last: now.Add(-ago)}
	}
	got := gossipFlood([]discovery.Rejection{refused("10.0.0.7", discovery.TooMany, time.Second),
		refused("10.0.0.8", discovery.TooMany, time.Hour),
		refused("10.0.0.9", discovery.AnotherSecret, 0)}, now).Text()
	if !strings.HasPrefix(got, "the gossip port is receiving unusually many connections from 10.0.0.7;") {
		t.Errorf("%q", got)
	}
	if got := gossipFlood(nil, now).Text(); got != "" {
		t.Errorf("nobody is refused, and %q", got)
	}
}

func TestOpenProfileIsWarnedOf(t *testing.T) {
	path := filepath.Join(t.TempDir(), "profile.yaml")
	if got := openProfile(path).Text(); got != "" {
		t.Errorf("no profile: %q", got)
	}
	put(t, path, "cluster: lab")
	for mode, warns := range map[os.FileMode]bool{0o600: false, 0o640: false, 0o644: true} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if got := openProfile(path).Text(); (got != "") != warns {
			t.Errorf("mode %o: %q", mode, got)
		}
	}
}

func TestOwnerIsToldOfTheArchiveOnce(t *testing.T) {
	said := &lines{}
	a := &Agent{reports: reporter{log: zerolog.New(said)}}
	for range 2 {
		a.pruner.busy = true
		a.pruner.done(outcome{warning: problem.Problem{ID: "archive", Brief: problem.ArchiveLarge.Brief,
			Fault: "the archive holds much"}}, zerolog.Nop())
		a.reports.warn(a.localWarnings())
	}
	if got := api.WarningTexts(a.localWarnings()); a.pruner.busy || !slices.Contains(got, "the archive holds much") ||
		strings.Count(said.String(), "holds much") != 1 {
		t.Errorf("warnings %q, said %s", got, said)
	}
	a.pruner.done(outcome{}, zerolog.Nop())
	a.reports.warn(a.localWarnings())
	if len(a.reports.warned) > 0 || !strings.Contains(said.String(), "an earlier warning has cleared. It was: archived "+
		"etcd data uses too much") {
		t.Errorf("afterwards: %v, said %s", a.reports.warned, said)
	}
}
