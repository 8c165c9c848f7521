package integration

import (
	"crypto/rand"
	"testing"
	"time"

	"muster/integration/fleet"
)

// TestSnapshot_OnASlowCard: the card needs 9 s for the snapshot, and the only voter's log must not wait behind it.
func TestSnapshot_OnASlowCard(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveDisk(diskSize)
	b.PowerOn()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	client, value := localClient(f, b), make([]byte, largeValue)
	for n := range 40 {
		rand.Read(value) // so that gzip saves nothing
		if _, err := client.Put(t.Context(), distinctKey(n), string(value)); err != nil {
			t.Fatal(err)
		}
	}
	w := f.Write(b)
	b.LimitDisk(3_000_000)
	f.Must(b, "agent", "snapshot", "save")
	f.Eventually("writes go on", w.Reaches(w.Acknowledged()+fleet.Flow))
	if gap := w.Stop().Gap; gap > 4*time.Second {
		t.Errorf("writes stopped for %v", gap)
	}
}
