package snapshots

import (
	"crypto/rand"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestSnapshot_OnASlowCard: the card needs 9 s for the snapshot, and the only voter's log must not wait behind it.
func TestSnapshot_OnASlowCard(t *testing.T) {
	testtier.Extended(t)
	limits := testtier.Timed(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveDisk(fleet.DiskSize)
	b.PowerOn()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	client, value := f.LocalClient(b), make([]byte, fill.LargeValue)
	for n := range 40 {
		rand.Read(value) // so that gzip saves nothing
		if _, err := client.Put(t.Context(), fill.Key(n), string(value)); err != nil {
			t.Fatal(err)
		}
	}
	w := f.Write(b)
	b.LimitDisk(3_000_000)
	f.Must(b, "agent", "snapshot", "save")
	f.Eventually("writes go on", w.Reaches(w.Acknowledged()+fleet.Flow))
	limits.AtMost("the longest gap in writes", w.Stop().Gap, 4*time.Second)
}

// TestSnapshots_OnlyStandbysRehearseUnasked: etcd's restore syncs the whole database at once, which would stall a member.
func TestSnapshots_OnlyStandbysRehearseUnasked(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, BackupEvery: 10 * time.Second})
	w := f.Write(c.Leader)
	for _, b := range f.Boards() {
		f.AwaitOutput(b, "snapshot list", "0001-", "0002-") // the second follows any rehearsal of the first
		if list := f.Must(b, "agent", "snapshot", "list"); strings.Contains(list, "test restore took") == (b == c.Leader) {
			t.Errorf("the voter is %s, and %s lists:\n%s", c.Leader.Hostname, b.Hostname, list)
		}
	}
	w.Stop()
}
