package diagnosis

import (
	"context"
	"sync"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestDoctor_PlannedRestartsAreNotBroken asks doctor and status again and again while a rotation restarts each member.
func TestDoctor_PlannedRestartsAreNotBroken(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	watching, stop := context.WithCancel(t.Context())
	var watchers sync.WaitGroup
	defer watchers.Wait()
	defer stop()
	for _, b := range []*boards.Board{c.Leader, c.Standbys[0]} {
		watchers.Go(func() {
			for watching.Err() == nil {
				if d, err := fleet.Doctor(t.Context(), b); err != nil || d.Findings[0].Grade == "broken" {
					t.Errorf("doctor on %s: %v: %+v", b.Hostname, err, d.Findings[:min(len(d.Findings), 1)])
				}
			}
		})
		watchers.Go(func() {
			for watching.Err() == nil {
				if s, err := fleet.Printed(t.Context(), b); err == nil && s.Health.Level == "broken" {
					t.Errorf("status on %s: %+v", b.Hostname, s.Health)
				}
			}
		})
	}
	f.ChangeSecret(c.Standbys[0], "rotate", "--yes")
	f.ChangeSecret(c.Standbys[0], "rotate", "--finish", "--yes")
	f.Await("all boards have followed", f.Boards(), outside.Settled(3, 1), outside.SecretIs("settled"))
}
