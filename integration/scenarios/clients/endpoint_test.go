package clients

import (
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/endpoint"
	"muster/internal/testtier"
)

// TestSilent_AMemberBehindOpenConnections takes the member away that a standby's clients use: no packet tells them.
func TestSilent_AMemberBehindOpenConnections(t *testing.T) {
	testtier.Long(t)
	limits := testtier.Timed(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	standby := c.Standbys[0]
	w := endpoint.WriteAt(f, standby)
	used := f.MemberBehind(f.LocalClient(standby))
	event := time.Now()
	boards.Vanish(used)
	endpoint.MustGoOn(w, limits, event)
	w.Stop()
	endpoint.MustEnd(f, limits, standby)
}

// TestStatus_BesideTenThousandIdleConnections wants idle connections of any local user to keep neither the agent from
// answering nor other programs from the cluster.
func TestStatus_BesideTenThousandIdleConnections(t *testing.T) {
	testtier.Long(t)
	limits := testtier.Timed(t)
	f := fleet.New(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	w := endpoint.WriteAt(f, b)
	idle := endpoint.IdleClients(f, b, 10_000)
	if _, err := fleet.Printed(t.Context(), b); err != nil {
		t.Error(err)
	}
	f.Etcdctl(b, "put", "by", "a new client")
	w.StopWithoutFailures(limits)
	if strings.Contains(b.Log(), "too many open files") {
		t.Error("the agent had no descriptors left")
	}
	idle.Close()
	endpoint.MustEnd(f, limits, b)
}
