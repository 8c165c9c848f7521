package integration

import (
	"crypto/rand"
	"strings"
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

// TestSnapshots_OnlyStandbysRehearseUnasked: etcd's restore syncs the whole database at once, which would stall a member.
func TestSnapshots_OnlyStandbysRehearseUnasked(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, BackupEvery: 10 * time.Second})
	w := f.Write(c.Leader)
	for _, b := range f.Boards() {
		awaitOutput(f, b, "snapshot list", "0001-", "0002-") // the second follows any rehearsal of the first
		if list := f.Must(b, "agent", "snapshot", "list"); strings.Contains(list, "restored in") == (b == c.Leader) {
			t.Errorf("the voter is %s, and %s lists:\n%s", c.Leader.Hostname, b.Hostname, list)
		}
	}
	w.Stop()
}
