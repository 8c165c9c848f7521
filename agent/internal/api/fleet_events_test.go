package api

import (
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// Without a cluster there is no event about writes, and only a voter knows the leader.
func TestABoardSeesItsFleet(t *testing.T) {
	v := &View{State: bootstrap.State{Observation: bootstrap.Observation{Now: time.Now(),
		Self: bootstrap.Self{ID: "a", Name: "pi-1"}, Peers: []bootstrap.Peer{{ID: "b", Name: "pi-2"},
			{ID: "c", Name: "pi-3", Alive: true, State: bootstrap.DiskFull}}}}}
	events := func() string {
		var all []string
		for _, e := range v.FleetEvents() {
			if e.Text == "" && e.Kind != string(bootstrap.Busy) {
				t.Errorf("%s %s has no text", e.Kind, e.Name)
			}
			all = append(all, e.Kind+" "+e.Name)
		}
		return strings.Join(all, ", ")
	}
	const boards = "busy pi-1, gone pi-2, wrong pi-3"
	if got := events(); got != boards {
		t.Errorf("without a cluster: %s", got)
	}
	v.State.Disk = bootstrap.Disk{Cluster: "c1", Member: "m1"}
	v.Reading.Members = []etcd.Member{{ID: "m1"}, {ID: "m2"}}
	if got := events(); got != "writes unknown, "+boards {
		t.Errorf("nobody has answered: %s", got)
	}
	v.Reading.Local.Leader = "m1"
	if got := events(); got != "writes unknown, leader pi-1, "+boards {
		t.Errorf("this board leads: %s", got)
	}
	v.State.Cluster = bootstrap.Cluster{AsOf: v.State.Now, ID: "c1", Members: []bootstrap.Member{{ID: "m1"}}}
	v.State.Etcd = bootstrap.Etcd{Proc: bootstrap.ProcRunning, Quorum: bootstrap.QuorumHeld}
	v.Reading.ListAt = v.State.Now
	for failed, want := range map[time.Duration]string{-time.Second: "yes", time.Second: "unknown"} {
		if v.Reading.FailedAt = v.State.Now.Add(failed); v.FleetEvents()[0].Name != want {
			t.Errorf("a read failed %s after the last answer: %s", failed, events())
		}
	}
	if got := v.FleetEvents()[1].LeaderID; got != "a" {
		t.Errorf("the leader has the ID %q", got)
	}
}

// A recovery that is recorded with a delay can fall into the board's next failure, which gossip has not noticed yet.
func TestOnlyAPresentRecoveryIsAnEvent(t *testing.T) {
	voter := bootstrap.Peer{ID: "b", Name: "pi-2", Alive: true, Role: "voter", State: bootstrap.Restart, Healthy: true}
	starting := voter
	starting.Healthy = false
	for name, c := range map[string]struct {
		peer    bootstrap.Peer
		cluster string // with one, this board has no answer from a quorum
		want    bootstrap.Standing
	}{
		"healthy":               {voter, "", bootstrap.Well},
		"its etcd is starting":  {starting, "", bootstrap.Busy},
		"no quorum confirms it": {voter, "c1", bootstrap.Busy},
	} {
		v := &View{State: bootstrap.State{Observation: bootstrap.Observation{Now: time.Now(), Self: bootstrap.Self{ID: "a"},
			Disk: bootstrap.Disk{Cluster: c.cluster}, Peers: []bootstrap.Peer{c.peer}}}}
		events := v.FleetEvents()
		if e := events[len(events)-1]; e.Kind != string(c.want) || c.want == bootstrap.Well && e.Lasted() != 0 {
			t.Errorf("%s: %s after %s, want %s", name, e.Kind, e.Lasted(), c.want)
		}
	}
}
