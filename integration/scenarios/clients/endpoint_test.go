package clients

import (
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
