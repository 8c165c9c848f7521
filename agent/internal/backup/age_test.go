package backup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/snapshots"
)

const day = 24 * time.Hour

// testBoard has a record, and a clock that only the test moves.
type testBoard struct {
	record
	cfg Config
	now instant
}

func newTestBoard(t *testing.T, name string, wall time.Time) *testBoard {
	b := &testBoard{cfg: Config{Board: name, Name: name, Every: 6 * time.Hour}, now: instant{name, time.Minute, wall}}
	b.open(filepath.Join(t.TempDir(), recordFile), zerolog.Nop())
	return b
}

func (b *testBoard) pass(d time.Duration) { b.now.Up, b.now.Wall = b.now.Up+d, b.now.Wall.Add(d) }
func (b *testBoard) summary() Summary     { return b.read("c", b.now) }

func (b *testBoard) sees(revision int64) {
	b.update("c", b.now, false, func(m *Summary) { m.observe(revision) })
}

func (b *testBoard) takes(revision int64) {
	b.noteSnapshot(b.cfg, control.Snapshot{Cluster: "c", Revision: revision}, b.now)
}

func (b *testBoard) reboot(t *testing.T, wall time.Time) {
	if err := b.save(b.now); err != nil {
		t.Fatal(err)
	}
	b.known, b.now = dated{}, instant{b.now.Boot + "+", time.Minute, wall}
	b.open(b.path, zerolog.Nop())
}

func (b *testBoard) mustShow(t *testing.T, kept int64, words string, warnings ...string) {
	t.Helper()
	var warns []string
	for _, w := range overdue(b.summary(), b.cfg, kept) {
		warns = append(warns, w.ID)
	}
	got := age(b.summary(), b.cfg, kept, max(kept, 1)).SnapshotWords()
	if got != words || !slices.Equal(warns, warnings) {
		t.Errorf("%s shows %q and warns of %v, want %q and %v", b.cfg.Name, got, warns, words, warnings)
	}
}

var (
	today = time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	epoch = time.Unix(0, 0)
)

// TestOnlyWaitingChangesAreOverdue: the age of a snapshot never warns, not even right after the first write in a month.
func TestOnlyWaitingChangesAreOverdue(t *testing.T) {
	b := newTestBoard(t, "a", epoch)
	b.sees(1)
	b.pass(30 * day)
	b.mustShow(t, 0, "no verified snapshot yet")
	b.takes(7)
	b.sees(7)
	b.pass(30 * day)
	b.mustShow(t, 7, "revision 7, taken 30d ago (no changes since)")
	b.sees(8)
	b.pass(12 * time.Hour)
	b.mustShow(t, 7, "revision 7, taken 30d12h ago (some changes of the last 12h are not included)")
	b.pass(time.Hour)
	b.mustShow(t, 7, "revision 7, taken 30d13h ago (some changes of the last 13h are not included)", "backup/snapshot")
	b.takes(8)
	b.mustShow(t, 8, "revision 8, taken under a minute ago (no changes since)")
	// The board with the newest snapshot is gone, then the other too.
	b.mustShow(t, 7, "revision 7, taken 30d13h ago (some changes of the last 13h are not included)", "backup/snapshot")
	b.mustShow(t, 0, "no verified snapshot yet", "backup/snapshot")
	b.cfg.Every = 0
	b.mustShow(t, 0, "no verified snapshot yet")
}

func TestAgesNeedNoClock(t *testing.T) {
	a, b := newTestBoard(t, "a", epoch), newTestBoard(t, "b", today)
	shows := func(on *testBoard, age string) {
		t.Helper()
		on.mustShow(t, 7, "revision 7, taken "+age+" ago (no changes since)")
	}
	a.takes(7)
	a.pass(time.Hour)
	b.hear(a.summary(), 7, b.now)
	shows(b, "1h")
	a.reboot(t, today) // the clock was never set before
	shows(a, "1h1m")
	b.reboot(t, today.Add(5*time.Hour))
	shows(b, "6h")

	c := newTestBoard(t, "c", today.Add(-9*day))
	c.takes(7)
	if err := c.save(c.now); err != nil {
		t.Fatal(err)
	}
	c.now.Wall = today
	shows(c, "under a minute")
	measured := c.summary()
	c.reboot(t, today.Add(time.Hour))
	shows(c, "1h")
	c.now.Wall = today.Add(999 * day)
	c.hear(measured.after(2*time.Hour, false), 7, c.now)
	shows(c, "2h")

	foreign := measured
	foreign.Cluster, foreign.Export = "other", Point{Revision: 99, Board: "x"}
	if c.hear(foreign, 7, c.now); c.summary().Export.Revision != 0 {
		t.Error("an export of another cluster counts")
	}
}

func TestAnIdleFleetStoresNothing(t *testing.T) {
	a, b := newTestBoard(t, "a", today), newTestBoard(t, "b", epoch)
	a.takes(7)
	for hour := range 48 {
		for _, x := range [][2]*testBoard{{a, b}, {b, a}} {
			x[0].pass(time.Hour)
			x[0].sees(7)
			x[0].hear(x[1].summary(), 7, x[0].now)
			if err := x[0].save(x[0].now); err != nil {
				t.Fatal(err)
			}
			if written := os.Remove(x[0].path) == nil; written && hour > 1 || !written && hour == 0 {
				t.Fatalf("hour %d, board %s: written %v", hour, x[0].cfg.Name, written)
			}
		}
	}
}

func TestCopiesAreOverdue(t *testing.T) {
	b := newTestBoard(t, "a", today)
	b.cfg.To = "/mnt"
	b.takes(7)
	b.sees(7)
	b.pass(day)
	const idle = " ago (no changes since)"
	b.mustShow(t, 7, "revision 7, taken 1d"+idle, "backup/copy")
	b.update("c", b.now, true, func(m *Summary) { m.Medium = b.cfg.made(m, 7) })
	b.pass(9 * day)
	b.mustShow(t, 7, "revision 7, taken 10d"+idle)
	b.update("c", b.now, true, func(m *Summary) {
		m.Export = b.cfg.made(m, 7)
		m.Export.WarnAfter = 2 * day
	})
	b.pass(3 * day)
	b.mustShow(t, 7, "revision 7, taken 13d"+idle, "backup/export")
	if got := age(b.summary(), b.cfg, 7, 7).CopyWords(); got != "revision 7, exported from a 3d"+idle {
		t.Error(got)
	}
	if recovered := b.read("recovered", b.now); len(overdue(recovered, b.cfg, 0)) != 1 ||
		age(recovered, b.cfg, 0, 1).Copy.Revision != nil {
		t.Errorf("after a recovery, exports must be expected and must not count: %+v", recovered)
	}
}

func TestMediumWarning(t *testing.T) {
	absent := visit{Absent: true, err: snapshots.ErrNoMedium}
	denied := visit{Denied: true, err: errors.New("/mnt: permission denied")}
	other := Point{Board: "b"}
	for name, c := range map[string]struct {
		v                visit
		fleet            Point
		copied, starting bool
		want             string
	}{
		"not looked at yet":            {},
		"on no board":                  {v: absent, want: "on any board"},
		"the others are not heard":     {v: absent, starting: true},
		"on another board":             {v: absent, fleet: other},
		"taken out":                    {v: absent, fleet: other, copied: true, want: "any more"},
		"taken out while empty":        {v: absent, fleet: Point{Board: "a"}, want: "any more"},
		"denied":                       {v: denied, want: "(backup.to): /mnt: permission denied; let the agent's user"},
		"denied after a copy":          {v: denied, fleet: other, copied: true, want: "permission denied"},
		"denied, but on another board": {v: denied, fleet: other},
		"unreadable":                   {v: visit{err: errors.New("input/output error")}, want: "input/output error; check the USB"},
		"hangs":                        {v: visit{err: snapshots.ErrHangs}, fleet: other, want: "is not responding"},
		"full": {v: visit{Delivery: snapshots.Delivery{Mounted: true}, err: errors.New("no room")}, fleet: other,
			want: "failed: no room"},
		"local and full": {v: visit{Delivery: snapshots.Delivery{Mounted: true, Local: "in memory"}, err: errors.New("no room")},
			want: "do not count as external backups. The last copy also failed"},
	} {
		got := mediumWarning(c.v, c.fleet, Config{To: "/mnt", Board: "a"}, c.copied,
			!c.starting).Text()
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// The board knows only that it has served the export. The command may have run on any computer, and by hand.
func TestOverdueExportsOfferTheWayOut(t *testing.T) {
	b := newTestBoard(t, "a", today)
	b.update("c", b.now, true, func(m *Summary) {
		m.Export = b.cfg.made(m, 7)
		m.Export.WarnAfter = 2 * day
	})
	b.sees(8)
	b.cfg.Every = 0
	b.pass(3 * day)
	all := overdue(b.summary(), b.cfg, 7)
	if len(all) != 2 {
		t.Fatalf("got %+v", all)
	}
	for _, w := range all {
		if strings.Contains(w.Text(), "timer on a") || !strings.Contains(w.Text(), "`agent snapshot export --stop`") {
			t.Errorf("%s: %s", w.ID, w.Text())
		}
	}
}

// A limit of 0 tells the next export that it counts as a first one.
func TestOptingOutOfExportsIsRemembered(t *testing.T) {
	first := control.Export{Cluster: "c", Revision: 7}
	for name, optOut := range map[string]control.Export{
		"--stop":         {},
		"--warn-after 0": {Cluster: "c", Revision: 7, WarnAfter: control.NoMoreExports},
	} {
		a, b := newTestBoard(t, "a", today), newTestBoard(t, "b", today)
		a.cfg.Every, b.cfg.Every = 0, 0
		note := func(e control.Export) control.BackupAge {
			a.update("c", a.now, true, func(m *Summary) { a.cfg.noteExport(m, e) })
			b.hear(a.summary(), 7, b.now)
			b.reboot(t, b.now.Wall)
			return age(b.summary(), b.cfg, 7, 8)
		}
		note(control.Export{Cluster: "c", Revision: 7, WarnAfter: 2 * day})
		if got := note(optOut); got.Export.Limit == nil || *got.Export.Limit != 0 || got.Copy.Limit != nil {
			t.Errorf("%s: export %+v, copy %+v", name, got.Export, got.Copy)
		}
		b.sees(8)
		if all := overdue(b.summary().after(9*day, false), b.cfg, 7); len(all) > 0 {
			t.Errorf("%s: %+v", name, all)
		}
		if got := note(first); got.Export.Limit != nil || got.Export.Age == nil {
			t.Errorf("%s, and a first export: %+v", name, got.Export)
		}
	}
}
