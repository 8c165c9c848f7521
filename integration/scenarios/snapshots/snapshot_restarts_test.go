package snapshots

import (
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestSnapshots_AgentThatKeepsRestarting: no agent runs for as long as the first snapshot is put off.
func TestSnapshots_AgentThatKeepsRestarting(t *testing.T) {
	testtier.Long(t)
	const delay, run = 25 * time.Second, 15 * time.Second
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupEvery: delay})
	for runs := 0; len(f.SnapshotsOf(b)) == 0; runs++ {
		if runs == 5 {
			t.Fatalf("no snapshot after %d runs of %v", runs, run)
		}
		time.Sleep(run)
		f.StopAgent(b)
		f.Start(b)
		f.Await("it serves again", f.Boards(), outside.Settled(1, 0))
	}
}
