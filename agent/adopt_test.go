package agent

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/wholefile"
)

// TestNextStartTakesGivenData: killed between any two steps, the next start takes over a member that was set up
// by hand.
func TestNextStartTakesGivenData(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	plan := founding.Adoption("lab", 0xbeef)
	for n := range 6 {
		dir := t.TempDir()
		first := openManual(t, dir, "one", at, "")
		next := first.board.record
		next.Record = next.BeginLife(statedir.NewLife(), false)
		next.Born = true
		fleet := loadProfile(t, profile).Fleet()
		next.Fleet = &fleet
		for i, step := range []func() error{
			func() error { return handOverData(t, first.board.dir) },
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
		second := openManual(t, dir, "one", at, profile)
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

// TestGivenDataOfAnotherCluster: a board whose fleet has a cluster keeps it, and reports the adopted data.
func TestGivenDataOfAnotherCluster(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	dir := t.TempDir()
	first := openManual(t, dir, "one", at, "")
	plan := planOf("ours", founderAt("one", first.board.record.Life, "10.0.0.1"), founderAt("two", "b1", "10.0.0.2"),
		founderAt("three", "c1", "10.0.0.3"))
	err := errors.Join(first.board.dir.KeepFounding(statedir.Founding{Generation: 1,
		Record: founding.Record{Chosen: plan}}),
		handOverData(t, first.board.dir))
	if err != nil {
		t.Fatal(err)
	}
	first.end()
	second := openManual(t, dir, "one", at, profile)
	if act := second.pass(); act.Do != bootstrap.Hold || !wholefile.Exists(second.board.dir.Path("etcd.given",
		"member")) {
		t.Errorf("%+v", act)
	}
}

// handOverData does the work of `agent adopt`, with a member of cluster beef.
func handOverData(t *testing.T, d *statedir.Dir) error {
	return errors.Join(d.Handover().Begin("agent adopt"), d.Handover().Receive(statedir.Given{Cluster: "beef"},
		func(dir string) error {
			put(t, filepath.Join(dir, "member", "wal", "0.wal"), "log")
			return nil
		}))
}

// TestUnfinishedAdoptionFoundsNothing: a lone board with a profile and no data would found a cluster at once.
func TestUnfinishedAdoptionFoundsNothing(t *testing.T) {
	at, dir := loopback(t, 1)[0], t.TempDir()
	first := openManual(t, dir, "one", at, "")
	if err := first.board.dir.Handover().Begin("agent adopt --yes"); err != nil {
		t.Fatal(err)
	}
	first.end()
	second := openManual(t, dir, "one", at, loopbackProfile(t, 1, 1, at))
	if act := second.pass(); act.Do != bootstrap.Hold || !strings.Contains(act.Why, "run `agent adopt --yes`") ||
		second.fleet != nil {
		t.Errorf("%+v", act)
	}
}

func TestPlanThatWasAdopted(t *testing.T) {
	ours := planOf("ours", founding.Founder{Board: "a", Life: "a1", Name: "a", PeerURL: "https://10.0.0.1:2380"})
	theirs := planOf("theirs", founding.Founder{Board: "b", Life: "b1", Name: "b", PeerURL: "https://10.0.0.2:2380"})
	s := newDir(t)
	open := func() *agreement {
		g := openTestAgreement(t, s)
		g.givenUp = func(p *founding.Plan) bool { return p.Equal(*ours) }
		return g
	}
	hears := func(g *agreement, p *founding.Plan) {
		t.Helper()
		b, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		deliver(g, discovery.Message{From: "b", Payload: b, Shared: true})
		told, err := json.Marshal(g.chosen(p, "b", "a"))
		if err != nil {
			t.Fatal(err)
		}
		deliver(g, discovery.Message{From: "b", Payload: told})
	}
	promised := founding.Ballot{Counter: 9, Board: "b", Life: "b1"}
	accepted := founding.Accepted{Ballot: founding.Ballot{Counter: 8, Board: "a", Life: "a1"}, Plan: *ours}
	if err := s.KeepFounding(statedir.Founding{Generation: 1, Record: founding.Record{Promised: promised,
		Accepted: &accepted, Chosen: ours}}); err != nil {
		t.Fatal(err)
	}
	g := open()
	g.setRefusal("its data directory is not empty")
	hears(g, theirs)
	if g.otherPlan == nil || !g.otherPlan.Equal(*theirs) || !g.machine.Chosen().Equal(*ours) {
		t.Fatalf("rival %v, chosen %v", g.otherPlan, g.machine.Chosen())
	}

	undo := block(t, s, "founding.json")
	if err := g.takePlan(*theirs); err == nil || !g.machine.Chosen().Equal(*ours) || g.otherPlan == nil {
		t.Errorf("adopted without the disk: %v, %v", err, g.machine.Chosen())
	}
	undo()
	for range 2 {
		if err := g.takePlan(*theirs); err != nil {
			t.Fatal(err)
		}
	}
	if got := g.machine.Status().Refusing; got == "" {
		t.Error("adopting made it take part in founding")
	}
	for name, g := range map[string]*agreement{"at once": g, "after a restart": open()} {
		r := g.machine.Record()
		if p := g.machine.Chosen(); p == nil || !p.Equal(*theirs) || g.otherPlan != nil {
			t.Errorf("%s: chosen %v, rival %v", name, p, g.otherPlan)
		}
		if r.Promised != promised || r.Accepted == nil || r.Accepted.Ballot != accepted.Ballot ||
			!r.Accepted.Plan.Equal(*ours) {
			t.Errorf("%s: promises %+v", name, r)
		}
		before := filesOf(t, s)
		hears(g, ours)
		hears(g, theirs)
		if !g.machine.Chosen().Equal(*theirs) || g.otherPlan != nil || !maps.Equal(before, filesOf(t, s)) {
			t.Errorf("%s: after gossip told of the plan that was given up: chosen %v, rival %v", name,
				g.machine.Chosen(), g.otherPlan)
		}
	}
}

// A board that knows no plan does not take one of a cluster that it gave up.
func TestPlanThatWasGivenUpIsNotLearned(t *testing.T) {
	ours := planOf("ours", founding.Founder{Board: "b", Life: "b1", Name: "b", PeerURL: "https://10.0.0.2:2380"})
	a := &Agent{board: board{record: statedir.Record{Record: bootstrap.Record{Yielded: []string{clusterOf(ours)}}}}}
	s := newDir(t)
	g := openTestAgreement(t, s)
	g.givenUp = func(p *founding.Plan) bool { return a.board.record.GaveUp(p, g.machine.Chosen()) }
	b, err := json.Marshal(ours)
	if err != nil {
		t.Fatal(err)
	}
	deliver(g, discovery.Message{From: "b", Payload: b, Shared: true})
	if g.machine.Chosen() != nil || wholefile.Exists(s.Path("founding.json")) {
		t.Errorf("taken: %v", g.machine.Chosen())
	}
	a.board.record.Yielded = nil
	deliver(g, discovery.Message{From: "b", Payload: b, Shared: true})
	if g.machine.Chosen() == nil {
		t.Error("a plan of a cluster that was not given up is not taken either: the test shows nothing")
	}
}

// TestDataThatNoAgentMade: the data may belong to a working cluster, so the owner is not advised to give it up.
func TestDataThatNoAgentMade(t *testing.T) {
	dir, at := t.TempDir(), loopback(t, 1)[0]
	profile := loopbackProfile(t, 1, 1, at)
	r := startAgent(t, dir, "alone", at, profile)
	r.status(t, "a cluster of one", func(s control.Status) bool {
		return s.Board.State == "found/agreed" && *s.Cluster.Quorum
	})
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(r.config.StateDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name() != "etcd" {
			if err := os.RemoveAll(filepath.Join(r.config.StateDir, e.Name())); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := os.Remove(filepath.Join(r.config.StateDir, "etcd", "owner.json")); err != nil {
		t.Fatal(err)
	}
	s := startAgent(t, dir, "alone", at, profile).status(t, "it holds", func(s control.Status) bool {
		return s.Board.Holding
	})
	if s.Board.State != "clone" || !strings.Contains(s.Board.Why, "set up manually") ||
		strings.Contains(s.Board.Hint, "yield") || !strings.Contains(s.Board.Hint, "agent adopt") {
		t.Errorf("%+v", s.Board)
	}
}
