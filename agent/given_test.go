package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// TestNextStartTakesGivenData: killed between any two steps, the next start takes over a member that was set up
// by hand.
func TestNextStartTakesGivenData(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	plan := founding.Adoption("lab", 0xbeef)
	for n := range 6 {
		dir := t.TempDir()
		first := park(t, dir, "one", at, "")
		next := first.board.record
		next.Record = next.Next(statedir.NewLife(), false)
		next.Born = true
		fleet := loadProfile(t, profile).Fleet()
		next.Fleet = &fleet
		for i, step := range []func() error{
			func() error { return give(t, first.board.dir) },
			func() error { return first.board.dir.Handover().Sign(next) },
			func() error { return first.board.dir.Keep(&first.board.record, next) },
			func() error {
				return first.board.dir.KeepFounding(statedir.Founding{Generation: 1,
					Record: founding.Record{Chosen: &plan}})
			},
			func() error { return first.board.dir.Handover().End() },
			func() error { return os.Rename(first.board.dir.Path("etcd.given"), first.board.dir.Path("etcd")) },
		}[:n+1] {
			if err := step(); err != nil {
				t.Fatalf("step %d: %v", i, err)
			}
		}
		first.end()
		second := park(t, dir, "one", at, profile)
		second.pass()
		b := onDisk(t, second.board.dir)
		if !b.Born || b.Fleet == nil || second.board.dir.SignatureMatch(b) != bootstrap.MatchSame ||
			!wholefile.Exists(second.board.dir.Path("etcd", "member", "wal", "0.wal")) ||
			wholefile.Exists(second.board.dir.Path("etcd.given")) {
			t.Errorf("killed after step %d: %+v", n, b)
		}
		if p := second.fleet.agree.machine.Chosen(); p == nil || !p.Equal(plan) {
			t.Errorf("killed after step %d: the plan is %+v", n, p)
		}
		if _, unfinished := statedir.Adopting(second.board.dir.Path()); unfinished {
			t.Errorf("killed after step %d: the adoption counts as unfinished", n)
		}
		second.end()
	}
}

// TestGivenDataOfAnotherCluster: a board whose fleet has a cluster keeps it, and says what lies there.
func TestGivenDataOfAnotherCluster(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	dir := t.TempDir()
	first := park(t, dir, "one", at, "")
	plan := planOf("ours", founderAt("one", first.board.record.Life, "10.0.0.1"), founderAt("two", "b1", "10.0.0.2"),
		founderAt("three", "c1", "10.0.0.3"))
	err := errors.Join(first.board.dir.KeepFounding(statedir.Founding{Generation: 1,
		Record: founding.Record{Chosen: plan}}),
		give(t, first.board.dir))
	if err != nil {
		t.Fatal(err)
	}
	first.end()
	second := park(t, dir, "one", at, profile)
	if act := second.pass(); act.Do != bootstrap.Hold || !wholefile.Exists(second.board.dir.Path("etcd.given",
		"member")) {
		t.Errorf("%+v", act)
	}
}

// give does the part of `agent adopt`, with a member of cluster beef.
func give(t *testing.T, d *statedir.Dir) error {
	return errors.Join(d.Handover().Begin("agent adopt"), d.Handover().Receive(statedir.Given{Cluster: "beef"},
		func(dir string) error {
			put(t, filepath.Join(dir, "member", "wal", "0.wal"), "log")
			return nil
		}))
}

// TestUnfinishedAdoptionFoundsNothing: a lone board with a profile and no data would found a cluster at once.
func TestUnfinishedAdoptionFoundsNothing(t *testing.T) {
	at, dir := loopback(t, 1)[0], t.TempDir()
	first := park(t, dir, "one", at, "")
	if err := first.board.dir.Handover().Begin("agent adopt --yes"); err != nil {
		t.Fatal(err)
	}
	first.end()
	second := park(t, dir, "one", at, loopbackProfile(t, 1, 1, at))
	if act := second.pass(); act.Do != bootstrap.Hold || !strings.Contains(act.Why, "run `agent adopt --yes`") ||
		second.fleet != nil {
		t.Errorf("%+v", act)
	}
}
