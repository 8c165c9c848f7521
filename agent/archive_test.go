package agent

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/hardware"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
	"muster/internal/wholefile"
)

// loss is one way to give data up.
type loss struct {
	identity  string // of the hardware; the record is of "one"
	act       bootstrap.Action
	otherPlan *founding.Plan // is adopted, if not nil
}

func losses() map[string]loss {
	otherPlan := planOf("other", founderAt("two", "b1", "10.0.0.2"), founderAt("three", "c1", "10.0.0.3"),
		founderAt("four", "d1", "10.0.0.4"))
	archiving := bootstrap.Action{Do: bootstrap.ArchiveData, Row: bootstrap.Removed, Why: "the quorum does not list it"}
	left, copied, yields := archiving, archiving, archiving
	left.Row, left.Leaves = bootstrap.Leave, true
	copied.Row, copied.Copied = bootstrap.Clone, true
	yields.Row, yields.Plan = bootstrap.TwoClusters, otherPlan
	return map[string]loss{
		"removed": {"one", archiving, nil}, "left": {"one", left, nil}, "copied": {"another", copied, nil},
		"yields": {"one", yields, otherPlan},
	}
}

// dirWithData creates a state directory below dir in which board "one" holds a founder's data.
func dirWithData(t *testing.T, dir, profile string, l loss) (plan *founding.Plan) {
	t.Helper()
	s, err := statedir.Open(filepath.Join(dir, "state"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	plan = planOf("ours", founderAt("one", "a1a1a1a1a1a1a1a1", "10.0.0.1"), founderAt("two", "b1", "10.0.0.2"),
		founderAt("three", "c1", "10.0.0.3"))
	fleet := loadProfile(t, profile).Fleet()
	b := statedir.Record{ID: boardID("one"), Fingerprints: hardware.Labelled("one").Fingerprints, Fleet: &fleet,
		Life: "a1a1a1a1a1a1a1a1", Seq: 7,
		Born: true, Readdressed: true, Doubted: true,
		Yielded: []string{"feed"}}
	if l.act.Leaves {
		b.Intent.Do = bootstrap.IntentLeave
	}
	r := statedir.Founding{Generation: 1, Record: founding.Record{Promised: founding.Ballot{Counter: 4,
		Board: boardID("two"), Life: "b1"}, Chosen: plan}}
	if err := errors.Join(write(s, "board.json", b), write(s, "founding.json", r), s.SignData(b)); err != nil {
		t.Fatal(err)
	}
	put(t, s.Path("etcd", "member", "wal", "0.wal"), "log")
	return plan
}

// mustBeArchived checks that the disk holds the complete result of a loss, and nothing more.
func mustBeArchived(t *testing.T, dir *statedir.Dir, l loss, plan *founding.Plan, in statedir.Archiving) {
	t.Helper()
	b := onDisk(t, dir)
	id, fingerprints, gone := boardID("one"), hardware.Labelled("one").Fingerprints, []string{"feed"}
	if l.act.Copied {
		id, fingerprints = boardID(l.identity), hardware.Labelled(l.identity).Fingerprints
	}
	if l.otherPlan != nil {
		plan, gone = l.otherPlan, append(gone, clusterOf(plan))
	}
	if b.ID != id || !slices.Equal(b.Fingerprints, fingerprints) {
		t.Errorf("board %s with %v, want %s with %v", b.ID, b.Fingerprints, id, fingerprints)
	}
	if b.Life != in.Life || b.Life == "a1a1a1a1a1a1a1a1" || len(b.Life) != 16 {
		t.Errorf("life %s, want %s", b.Life, in.Life)
	}
	if b.Born || b.Readdressed || b.Doubted || b.Archiving != nil || b.Fleet == nil || !slices.Equal(b.Yielded, gone) {
		t.Errorf("%+v, want neither born nor readdressed, and yielded %v", b, gone)
	}
	if want := (bootstrap.Intent{}); !l.act.Leaves && b.Intent != want || l.act.Leaves &&
		b.Intent.Do != bootstrap.IntentLeft {
		t.Errorf("intent %+v", b.Intent)
	}
	r, err := dir.Founding()
	if err != nil || r.Record.Chosen == nil || !r.Record.Chosen.Equal(*plan) ||
		r.Record.Promised.Counter != 4 {
		t.Errorf("founding record %+v, %v; want the promise and plan %s", r, err, plan.Digest())
	}
	entry := "archive/" + in.Name + "/"
	archive := filesOf(t, dir)
	maps.DeleteFunc(archive, func(path, _ string) bool {
		return !strings.HasPrefix(path, "archive/") && !strings.HasPrefix(path, "etcd/")
	})
	reason, err := wholefile.Reseal(t.TempDir()+"/reason.json", in.Reason)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{entry + "reason.json": string(reason), entry + "member/wal/0.wal": "log", entry +
		"owner.json": archive[entry+"owner.json"]}
	if !maps.Equal(archive, want) || want[entry+"owner.json"] == "" {
		t.Errorf("archive and data\n%q, want\n%q", archive, want)
	}
	if r := in.Reason; r.Row != string(l.act.Row) || r.Board != boardID("one") || r.Life != "a1a1a1a1a1a1a1a1" ||
		r.At.IsZero() || !r.Doubted || r.Yielded {
		t.Errorf("reason %+v", r)
	}
}

// mustStayUnchanged checks that neither another iteration nor another start changes anything except the life: an empty
// board that has not left begins a new one at each start of its agent.
func mustStayUnchanged(t *testing.T, p *manualAgent, again func() *manualAgent) {
	t.Helper()
	kept := func() map[string]string {
		files := filesOf(t, p.board.dir)
		maps.DeleteFunc(files, func(path, _ string) bool { return strings.HasPrefix(path, "pki/") })
		return files
	}
	p.settle(t)
	b, before := onDisk(t, p.board.dir), kept()
	p.pass()
	if after := kept(); !maps.Equal(before, after) {
		t.Errorf("one more pass made\n%q, was\n%q", after, before)
	}
	p.end()
	p = again()
	p.settle(t)
	after := onDisk(t, p.board.dir)
	if same := after.Life == b.Life; same != (b.Intent.Do == bootstrap.IntentLeft) || after.ID != b.ID ||
		after.Intent != b.Intent || after.Born || len(archiveNames(t, p.board.dir)) != 1 {
		t.Errorf("one more start made %+v, was %+v; archive %v", after, b, archiveNames(t, p.board.dir))
	}
}

// archiveUntil imitates archiveData killed before step n. It returns false if there is no such step.
func (p *manualAgent) archiveUntil(t *testing.T, act bootstrap.Action, n int) bool {
	t.Helper()
	half := func(name string) func() error {
		return func() error { return os.WriteFile(p.board.dir.Path(name), []byte(`{"ha`), 0o600) }
	}
	in := func() statedir.Archiving { return *p.board.record.Archiving }
	steps := []func() error{
		half("board.json.tmp"),
		func() error {
			return errors.Join(os.Remove(p.board.dir.Path("board.json.tmp")),
				p.board.recordArchiveIntent(act, &p.recovery))
		},
		func() error { return os.Mkdir(p.board.dir.Path("archive"), 0o700) },
		half("etcd/reason.json.tmp"),
		func() error {
			return errors.Join(os.Remove(p.board.dir.Path("etcd/reason.json.tmp")),
				write(p.board.dir, "etcd/reason.json",
					in().Reason))
		},
		func() error { return os.Rename(p.board.dir.Path("etcd"), p.board.dir.Path("archive", in().Name)) },
		half("founding.json.tmp"),
		func() error {
			if in().Plan == nil {
				return nil
			}
			return errors.Join(os.Remove(p.board.dir.Path("founding.json.tmp")), p.fleet.agree.takePlan(*in().Plan))
		},
		half("board.json.tmp"),
	}
	if n > len(steps) {
		return false
	}
	for i, step := range steps[:n] {
		if err := step(); err != nil {
			t.Fatalf("step %d: %v", i, err)
		}
	}
	return true
}

// After a kill between any two steps, the next start reaches the same result.
func TestGiveUpIsFinishedByTheNextStart(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	for name, l := range losses() {
		t.Run(name, func(t *testing.T) {
			for n := 0; ; n++ {
				dir := t.TempDir()
				plan := dirWithData(t, dir, profile, l)
				first := openManual(t, dir, l.identity, at, profile)
				first.pass()
				if !first.archiveUntil(t, l.act, n) {
					break
				}
				begun := first.board.record.Archiving != nil
				first.end()
				second := openManual(t, dir, l.identity, at, "")
				if !begun {
					// Nothing was decided as far as the disk knows.
					second.pass()
					if b := onDisk(t, second.board.dir); b.Life != "a1a1a1a1a1a1a1a1" ||
						!wholefile.Exists(second.board.dir.Path("etcd", "member", "wal", "0.wal")) {
						t.Fatalf("step %d: given up without an intent: %+v", n, b)
					}
					second.act(second.ctx, l.act)
				}
				in := second.board.record.Archiving
				if begun {
					for i := 0; second.board.record.Archiving != nil && i < 5; i++ {
						second.pass()
					}
				} else {
					var r statedir.Reason
					names := archiveNames(t, second.board.dir)
					if len(names) != 1 || !strings.HasPrefix(names[0], "0001-") {
						t.Fatalf("archive %q", names)
					}
					err := wholefile.ReadSealed(second.board.dir.Path("archive", names[0], "reason.json"), &r)
					if err != nil {
						t.Fatal(err)
					}
					in = &statedir.Archiving{Name: names[0], Reason: r,
						Life: second.board.record.Life}
				}
				mustBeArchived(t, second.board.dir, l, plan, *in)
				if l.act.Leaves && second.settle(t).Row != bootstrap.Leave {
					t.Errorf("step %d: it left, and is in state %s", n, second.board.state.Row)
				}
				mustStayUnchanged(t, second, func() *manualAgent { return openManual(t, dir, l.identity, at, "") })
				if t.Failed() {
					t.Fatalf("killed before step %d", n)
				}
			}
		})
	}
}

// The loop retries a failed write without a restart of the agent.
func TestGiveUpGoesOnAfterAFailedWrite(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	for name, l := range losses() {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			plan := dirWithData(t, dir, profile, l)
			p := openManual(t, dir, l.identity, at, profile)
			p.pass()
			before, watched := filesOf(t, p.board.dir), p.board.watched
			fails := func(file string, again func()) {
				t.Helper()
				undo := block(t, p.board.dir, file)
				again()
				if !strings.Contains(p.reports.failure, filepath.Base(file)) {
					t.Errorf("%s cannot be written, and what failed is %q", file, p.reports.failure)
				}
				undo()
			}
			fails("board.json", func() { p.act(p.ctx, l.act) })
			if p.board.record.Archiving != nil || !maps.Equal(before, filesOf(t, p.board.dir)) {
				t.Error("it went on without the intent on disk")
			}
			if p.board.watched != watched {
				t.Errorf("it goes by life %q, which is on no disk; before: %q", p.board.watched, watched)
			}
			fails("etcd/reason.json", func() { p.act(p.ctx, l.act) })
			in := p.board.record.Archiving
			if in == nil {
				t.Fatal("no intent")
			}
			if l.otherPlan != nil {
				fails("founding.json", func() { p.pass() })
			}
			fails("board.json", func() { p.pass() })
			if p.board.record.Life != "a1a1a1a1a1a1a1a1" || p.board.record.Archiving == nil {
				t.Error("the new life began before it was on disk")
			}
			p.settle(t)
			mustBeArchived(t, p.board.dir, l, plan, *in)
			if p.changer.seat != (bootstrap.Seat{}) || p.requests.Request != "" ||
				p.board.disk.State != bootstrap.DiskEmpty || p.board.disk.Hardware != bootstrap.MatchSame {
				t.Errorf("it remembers seat %v, request %q, disk %+v", p.changer.seat, p.requests.Request, p.board.disk)
			}
			mustStayUnchanged(t, p, func() *manualAgent { return openManual(t, dir, l.identity, at, "") })
		})
	}
}

// A board whose data is gone already has nothing to put in the archive.
func TestGiveUpWithoutData(t *testing.T) {
	at := loopback(t, 1)[0]
	profile, dir, l := loopbackProfile(t, 3, 3, at), t.TempDir(), losses()["removed"]
	dirWithData(t, dir, profile, l)
	p := openManual(t, dir, "one", at, profile)
	p.pass()
	if err := os.RemoveAll(p.board.dir.Path("etcd")); err != nil {
		t.Fatal(err)
	}
	p.board.inspect()
	p.act(p.ctx, l.act)
	if b := onDisk(t, p.board.dir); p.reports.failure != "" || b.Born || b.Life == "a1a1a1a1a1a1a1a1" ||
		b.Archiving != nil {
		t.Errorf("%q, %+v", p.reports.failure, b)
	}
	if _, err := os.Stat(p.board.dir.Path("archive")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an archive of nothing: %v", err)
	}
}

func TestNothingIsGivenUpBesideOtherWork(t *testing.T) {
	at := loopback(t, 1)[0]
	profile, dir, l := loopbackProfile(t, 3, 3, at), t.TempDir(), losses()["removed"]
	dirWithData(t, dir, profile, l)
	p := openManual(t, dir, "one", at, profile)
	p.pass()
	before := filesOf(t, p.board.dir)
	for _, beside := range []*task{&p.changer.task, &p.pruner.task} {
		beside.busy = true
		p.act(p.ctx, l.act)
		if !maps.Equal(before, filesOf(t, p.board.dir)) || p.reports.failure != "" {
			t.Errorf("%q, %q", p.reports.failure, filesOf(t, p.board.dir))
		}
		beside.busy = false
	}
	p.act(p.ctx, l.act)
	if len(archiveNames(t, p.board.dir)) != 1 {
		t.Error("it is not given up afterwards either")
	}
}

// The quorum that answered a moment ago may have been this very board.
func TestLastCopyIsNotClearedByAnOlderAnswer(t *testing.T) {
	for _, cluster := range []string{"the fleet's", "another"} {
		t.Run(cluster, func(t *testing.T) {
			at := loopback(t, 1)[0]
			p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
			// A fleet of one agrees at once.
			p.pass()
			id := "c1"
			if cluster == "the fleet's" {
				id = clusterOf(p.fleet.agree.machine.Chosen())
			}
			p.fleet.profile.Heal.ArchiveKeep = 0
			put(t, p.board.dir.Path("etcd", "member", "wal", "0.wal"), "log")
			end := bootstrap.LogPosition{Term: 2, Index: 9}
			p.board.disk = bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame,
				Hardware: bootstrap.MatchSame, Cluster: id, Member: "m1", Log: end}
			list := etcd.MemberList{ClusterID: id, Members: []etcd.Member{{ID: "m2"}}}
			p.fleet.monitor.Record(list, time.Now().Add(-time.Second))
			left := func() int {
				p.board.state = bootstrap.Fold(p.board.state, p.observe(time.Now()))
				p.board.state.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Healthy: true, Cluster: id, Log: end}}
				p.pruner.prune(p.ctx, &p.board, p.fleet.profile.Heal.ArchiveKeep, bootstrap.Action{Do: bootstrap.Wait})
				if p.pruner.busy {
					p.pruner.done(<-p.pruner.results, p.board.log)
				}
				return len(archiveNames(t, p.board.dir))
			}
			p.board.state = bootstrap.Fold(p.board.state, p.observe(time.Now()))
			p.act(p.ctx, bootstrap.Action{Do: bootstrap.ArchiveData, Row: bootstrap.Removed,
				Why: "the quorum does not list it"})
			if left() != 1 {
				t.Fatalf("nobody has answered since, and the archive holds %q; %s", archiveNames(t, p.board.dir),
					p.reports.failure)
			}
			p.pruner.archivedAt = p.pruner.archivedAt.Add(-pruneAfter)
			want := map[string]int{"the fleet's": 0, "another": 1}[cluster]
			if got := left(); got != want {
				t.Errorf("others answer who have it, and the archive holds %q, want %d", archiveNames(t, p.board.dir),
					want)
			}
		})
	}
}
