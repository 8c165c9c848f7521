package backup

import (
	"strings"
	"testing"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"muster/agent/control"
)

func TestSnapshotIsDue(t *testing.T) {
	const minute, hour = time.Minute, time.Hour
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		slot          int
		every         time.Duration
		last          time.Duration // age of the last snapshot by the wall clock; 0: there is none
		started, took time.Duration // how long ago; took 0: this agent has taken none
		want          time.Duration
	}{
		"the first keeper of a new fleet":      {0, 6 * hour, 0, minute, 0, 9 * minute},
		"the second is half an interval later": {1, 6 * hour, 0, minute, 0, 3*hour + 9*minute},
		"a short interval":                     {0, 30 * time.Second, 0, 10 * time.Second, 0, 20 * time.Second},
		"this agent took one":                  {1, 6 * hour, 2 * hour, 9 * hour, 2 * hour, 4 * hour},
		"and the clock was set since":          {0, 6 * hour, -50 * 365 * 24 * hour, 9 * hour, 2 * hour, 4 * hour},
		"the agent before took one":            {0, 6 * hour, 2 * hour, minute, 0, 4 * hour},
		"that is long ago":                     {0, 6 * hour, 20 * hour, minute, 0, 9 * minute},
		"this board believes that it is 1970":  {0, 6 * hour, -50 * 365 * 24 * hour, 11 * minute, 0, -minute},
		"it is late because nothing was taken": {0, hour, 0, 3 * hour, 0, -3*hour + 10*minute},
	} {
		var last control.Snapshot
		if c.last != 0 {
			last.Taken = now.Add(-c.last)
		}
		var took time.Time
		if c.took != 0 {
			took = now.Add(-c.took)
		}
		cfg := Config{Slot: c.slot, Every: c.every, Keepers: 2}
		got, recent := dueIn(cfg, last, took, now)
		if !recent {
			got = new(record).waitLeft(cfg.firstDelay(), c.started, instant{Boot: "first"})
		}
		if got != c.want {
			t.Errorf("%s: in %v, want %v", name, got, c.want)
		}
	}
}

// An hourly `agent snapshot save` must not keep the board from taking its scheduled snapshots.
func TestOnlyScheduledSnapshotsPostponeTheSchedule(t *testing.T) {
	const every = 6 * time.Hour
	for kind, postpones := range map[control.SnapshotKind]bool{control.SnapshotScheduled: true,
		control.SnapshotRequested: false, control.SnapshotSafety: false} {
		s := &Service{stored: []control.Snapshot{{Name: "0002-9", Cluster: "c", Kind: kind, Taken: time.Now()},
			{Name: "0001-5", Cluster: "c", Taken: time.Now().Add(-every)}}}
		if _, recent := dueIn(Config{Every: every}, s.lastScheduled("c"), time.Time{}, time.Now()); recent != postpones {
			t.Errorf("kind %q postpones the schedule: %v", kind, recent)
		}
	}
}

func TestDueCopies(t *testing.T) {
	newest := control.Snapshot{Name: "0002-9"}
	for name, c := range map[string]struct {
		scheduled control.Snapshot
		want      string
	}{
		"none is scheduled":  {control.Snapshot{}, "0002-9"},
		"it is the newest":   {newest, "0002-9"},
		"it has been copied": {control.Snapshot{Name: "0001-5", Copied: "/mnt/pi/0001-5.db.gz"}, "0002-9"},
		"it was overtaken":   {control.Snapshot{Name: "0001-5"}, "0001-5 0002-9"},
	} {
		var names []string
		for _, snap := range dueCopies(c.scheduled, newest) {
			names = append(names, snap.Name)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%s: %s are copied, want %s", name, got, c.want)
		}
	}
}

func TestAvailableMemory(t *testing.T) {
	all, err := memlimit.FromSystem()
	if err != nil {
		t.Fatal(err)
	}
	if got := availableMemory(); got <= 0 || got > 2*int64(all) {
		t.Errorf("%d bytes are free, and the board has %d", got, all)
	}
}
