package monitor

import (
	"net"
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestReachTellsWhichPortsAreClosed: of those that are to be tried, whatever was told before.
func TestReachTellsWhichPortsAreClosed(t *testing.T) {
	listens, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listens.Close()
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closed.Close()
	open, shut := bootstrap.Port{Board: "a", Number: 1}, bootstrap.Port{Board: "b", Number: 2}
	r := &Ports{}
	r.SetTargets(map[bootstrap.Port]string{open: "http://" + listens.Addr().String(), shut: "http://" +
		closed.Addr().String()}, etcd.TLSFiles{}, probeEvery)
	if well := r.probe(t.Context()); well || !slices.Equal(r.Blocked(), []bootstrap.Port{shut}) {
		t.Errorf("all well: %v, closed %v", well, r.Blocked())
	}
	r.SetTargets(map[bootstrap.Port]string{open: "http://" + listens.Addr().String()}, etcd.TLSFiles{}, probeEvery)
	if well := r.probe(t.Context()); !well || len(r.Blocked()) > 0 {
		t.Errorf("all well: %v, closed %v", well, r.Blocked())
	}
}

// TestStandbysOfALargeFleetTryPortsLessOften: members go on as in a small one, and so does whoever found a port closed.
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
		r, every := &Ports{}, ProbeInterval(c.others, c.member)
		r.SetTargets(nil, etcd.TLSFiles{}, every)
		if r.probe(t.Context()); r.due(c.want-1) || !r.due(c.want) {
			t.Errorf("%s: the second round does not come after %v", name, c.want)
		}
		if r.SetTargets(map[bootstrap.Port]string{{Board: "a"}: "://"}, etcd.TLSFiles{}, every); !r.due(0) {
			t.Errorf("%s: a new member has to wait", name)
		}
		if r.probe(t.Context()); !r.due(0) {
			t.Errorf("%s: a port that was closed has to wait", name)
		}
	}
}
