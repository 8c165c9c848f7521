package probe

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/testport"
)

// Only current targets are reported, whatever earlier rounds found.
func TestProbeReportsBlockedPorts(t *testing.T) {
	listens := httptest.NewServer(http.NotFoundHandler())
	defer listens.Close()
	closed := testport.Next()
	open, blocked := bootstrap.Port{Board: "a", Number: 1}, bootstrap.Port{Board: "b", Number: 2}
	p := &Ports{}
	p.SetTargets(map[bootstrap.Port]string{open: listens.URL, blocked: "http://" +
		closed.String()}, etcd.TLSFiles{}, probeEvery)
	if p.round(t.Context()); !slices.Equal(p.Blocked(), []bootstrap.Port{blocked}) {
		t.Errorf("closed %v", p.Blocked())
	}
	p.SetTargets(map[bootstrap.Port]string{open: listens.URL}, etcd.TLSFiles{}, probeEvery)
	if p.round(t.Context()); len(p.Blocked()) > 0 {
		t.Errorf("closed %v", p.Blocked())
	}
}

// Members keep the interval of a small fleet, and so does a standby that has found a blocked port.
func TestStandbysOfALargeFleetTryPortsLessOften(t *testing.T) {
	for name, c := range map[string]struct {
		others int
		member bool
		want   time.Duration
	}{
		"a standby of 5":  {4, false, 20 * time.Second},
		"a standby of 50": {49, false, 100 * time.Second},
		"a member of 50":  {49, true, 20 * time.Second},
	} {
		p, every := &Ports{}, Interval(c.others, c.member)
		p.SetTargets(nil, etcd.TLSFiles{}, every)
		if p.round(t.Context()); p.due(c.want-1) || !p.due(c.want) {
			t.Errorf("%s: the second round does not come after %v", name, c.want)
		}
		if p.SetTargets(map[bootstrap.Port]string{{Board: "a"}: "://"}, etcd.TLSFiles{}, every); !p.due(0) {
			t.Errorf("%s: a new member has to wait", name)
		}
		if p.round(t.Context()); !p.due(0) {
			t.Errorf("%s: a port that was closed has to wait", name)
		}
	}
}

func TestASparingBoardKeepsToItsInterval(t *testing.T) {
	p, every := &Ports{}, Interval(149, false)
	p.SetSparing(true)
	p.SetTargets(map[bootstrap.Port]string{{Board: "a"}: "://"}, etcd.TLSFiles{}, every)
	if p.round(t.Context()); !p.due(probeRetry) {
		t.Error("a first failure is not confirmed at once")
	}
	if p.round(t.Context()); p.due(time.Minute-1) || !p.due(time.Minute) {
		t.Error("a port that stays blocked is not tried once a minute")
	}
	p.blocked, p.failed = nil, 0
	if p.SetTargets(map[bootstrap.Port]string{{Board: "b"}: "://"}, etcd.TLSFiles{}, every); p.due(every-1) ||
		!p.due(every) {
		t.Error("a new member is not probed at the usual interval")
	}
}

func TestStatusRestsOnWhatAProbeFinds(t *testing.T) {
	member := httptest.NewServer(http.NotFoundHandler())
	b := Board{Ports: &Ports{}}
	b.State.Disk.Cluster = "c"
	b.State.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Role: "voter", Cluster: "c", PeerURL: member.URL}}
	targets, other := bootstrap.PortsToTry(b.State), bootstrap.Port{Board: "c", Number: 1}
	targets[other] = "://" // the probe leaves this one out
	b.Ports.SetTargets(targets, etcd.TLSFiles{}, probeEvery)
	b.Ports.blocked = slices.Collect(maps.Keys(targets))
	if got := take(b).Paths["b"].Peer; got != control.Passed || !slices.Equal(b.Ports.Blocked(), []bootstrap.Port{other}) {
		t.Errorf("an open port: the probe has %v, and status %v", got, b.Ports.Blocked())
	}
	member.Close()
	if got := take(b).Paths["b"].Peer; got != control.Rejected || len(b.Ports.Blocked()) != 2 {
		t.Errorf("a closed port: the probe has %v, and status %v", got, b.Ports.Blocked())
	}
}
