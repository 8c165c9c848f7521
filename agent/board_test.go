package agent

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/wholefile"
)

func TestWhichIntentALogEnds(t *testing.T) {
	seated := bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame}
	for name, c := range map[string]struct {
		intent    bootstrap.Intent
		archiving *statedir.Archiving
		disk      bootstrap.Disk
		cleared   bool
		born      bool
	}{
		"a seat is taken": {bootstrap.Intent{Do: bootstrap.IntentJoin, Member: "m"}, nil, seated, true,
			true},
		"a founding is made": {bootstrap.Intent{Do: bootstrap.IntentFound, Plan: "p"}, nil, seated, true,
			true},
		"a seat, and no log yet": {bootstrap.Intent{Do: bootstrap.IntentJoin, Member: "m"}, nil,
			bootstrap.Disk{State: bootstrap.DiskUnborn}, false, false},
		"it leaves": {bootstrap.Intent{Do: bootstrap.IntentLeave}, nil, seated, false, true},
		"it yields": {bootstrap.Intent{Do: bootstrap.IntentYield, Cluster: "c"}, nil, seated, false,
			true},
		"data is being archived": {bootstrap.Intent{Do: bootstrap.IntentArchive}, &statedir.Archiving{Life: "a2"},
			seated, false, false},
		"a seat, in another's data": {bootstrap.Intent{Do: bootstrap.IntentJoin, Member: "m"}, nil,
			bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchOther}, false, false},
		"a log, while it is archived": {bootstrap.Intent{Do: bootstrap.IntentJoin, Member: "m"},
			&statedir.Archiving{Life: "a2"}, seated, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			a := &Agent{board: board{dir: newDir(t), disk: c.disk, record: statedir.Record{ID: "a", Archiving: c.archiving,
				Record: bootstrap.Record{Life: "a1", Past: bootstrap.Past{Intent: c.intent}}}},
				etcd: supervisor.New(nil, zerolog.Nop())}
			if err := a.board.dir.Keep(&a.board.record, a.board.record); err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if err := a.board.updateRecord(a.fleet.activeProfile()); err != nil {
					t.Fatal(err)
				}
			}
			if (a.board.record.Intent == bootstrap.Intent{}) != c.cleared || !c.cleared &&
				a.board.record.Intent != c.intent ||
				a.board.record.Born != c.born {
				t.Errorf("intent %+v, born %v", a.board.record.Intent, a.board.record.Born)
			}
			if b := onDisk(t, a.board.dir); b.Intent != a.board.record.Intent || b.Born != a.board.record.Born ||
				(b.Archiving == nil) != (c.archiving == nil) {
				t.Errorf("on disk %+v, in memory %+v", b, a.board.record)
			}
		})
	}
}

// The intent is persisted before the data directory is marked, and a repeated start writes nothing new.
func TestIntentComesBeforeTheClaim(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}}}
	in := bootstrap.Intent{Do: bootstrap.IntentJoin, Member: "m"}
	act := bootstrap.Action{Do: bootstrap.Start, Target: "m"}
	undo := block(t, a.board.dir, "board.json")
	if err := a.board.prepareFirstStart(act, nil); err == nil ||
		wholefile.Exists(a.board.dir.Path("etcd")) ||
		a.board.record.Intent.Do != "" {
		t.Fatalf("without the intent on disk: %v, claimed %v, %+v", err, wholefile.Exists(a.board.dir.Path("etcd")),
			a.board.record.Intent)
	}
	undo()
	if err := a.board.dir.SignData(a.board.record); err != nil {
		t.Fatal(err)
	}
	put(t, a.board.dir.Path("etcd", "member", "snap", "db.tmp"), "half")
	for range 2 {
		act.Clear = len(archiveNames(t, a.board.dir)) == 0
		if err := a.board.prepareFirstStart(act, nil); err != nil {
			t.Fatal(err)
		}
		if b := onDisk(t, a.board.dir); b.Intent != in || a.board.dir.SignatureMatch(b) != bootstrap.MatchSame {
			t.Errorf("%+v, signature %v", b, a.board.dir.SignatureMatch(b))
		}
		if names := archiveNames(t, a.board.dir); !slices.Equal(names, []string{"0001-unborn-a1"}) {
			t.Errorf("archive %q", names)
		}
	}
}

// A board.json that an early release stored has no seats, and only one intent.
func TestBoardOfTheReleaseBeforeIsRead(t *testing.T) {
	const before = `{"id":"%ID","fingerprints":%FINGERPRINTS,"life":"a1","seq":41,` +
		`"fleet":{"Cluster":"lab","Fingerprint":"f"},"born":%BORN%MORE}`
	fingerprints, err := json.Marshal(hardware.Labelled("one").Fingerprints)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		born, more string
		want       bootstrap.Intent
	}{
		"at work": {"true", "", bootstrap.Intent{}},
		"founding begun": {"false", `,"intent":{"Do":"found","Plan":"0123456789abcdef"}`,
			bootstrap.Intent{Do: bootstrap.IntentFound, Plan: "0123456789abcdef"}},
		"an empty intent": {"false", `,"intent":{"Do":"","Plan":""}`, bootstrap.Intent{}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			text := strings.NewReplacer("%ID", boardID("one"), "%FINGERPRINTS", string(fingerprints),
				"%BORN", c.born, "%MORE", c.more).Replace(before)
			put(t, dir+"/state/board.json", text)
			p := openManual(t, dir, "one", loopback(t, 1)[0], "")
			for _, b := range []statedir.Record{p.board.record, onDisk(t, p.board.dir)} {
				if b.ID != boardID("one") || b.Life != "a1" || b.Seq != 42 || b.Fleet == nil ||
					b.Born != (c.born == "true") || b.Intent != c.want {
					t.Errorf("%+v", b)
				}
				if b.Archiving != nil || b.Readdressed || b.Yielded != nil {
					t.Errorf("out of nothing: %+v", b)
				}
			}
		})
	}
}

func TestLogThatIsSeenIsRemembered(t *testing.T) {
	for name, c := range map[string]struct {
		disk bootstrap.Disk
		born bool
	}{
		"a log of this board": {bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame},
			true},
		"a log without a readable signature": {bootstrap.Disk{State: bootstrap.DiskMember}, true},
		"a damaged log":                      {bootstrap.Disk{State: bootstrap.DiskDamaged}, true},
		"another board's log": {bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchOther},
			false},
		"a database that was cut off":       {bootstrap.Disk{State: bootstrap.DiskDamaged, Unlogged: true}, false},
		"a start that did not get that far": {bootstrap.Disk{State: bootstrap.DiskUnborn}, false},
		"nothing":                           {bootstrap.Disk{State: bootstrap.DiskEmpty}, false},
	} {
		t.Run(name, func(t *testing.T) {
			intent := bootstrap.Intent{Do: bootstrap.IntentFound, Plan: "p"}
			a := &Agent{board: board{dir: newDir(t), disk: c.disk, record: statedir.Record{ID: "a",
				Record: bootstrap.Record{Life: "a1", Past: bootstrap.Past{Intent: intent}}}},
				etcd: supervisor.New(nil, zerolog.Nop())}
			if err := a.board.updateRecord(a.fleet.activeProfile()); err != nil {
				t.Fatal(err)
			}
			if a.board.record.Born != c.born || (a.board.record.Intent == intent) == c.born {
				t.Fatalf("born %v, intent %v", a.board.record.Born, a.board.record.Intent)
			}
			onDisk, err := a.board.dir.Identity()
			if c.born && (err != nil || !onDisk.Born) {
				t.Errorf("on disk: %+v, %v", onDisk, err)
			}
		})
	}
}

// A divergence must survive a restart: the next agent may find this member removed, and have no other evidence.
func TestDoubtIsRemembered(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a",
		Record: bootstrap.Record{Life: "a1", Past: bootstrap.Past{Born: true}}},
		disk: bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame, Cluster: "c"}},
		etcd: supervisor.New(nil, zerolog.Nop())}
	a.board.state.Disk = a.board.disk
	if err := a.board.updateRecord(a.fleet.activeProfile()); err != nil || a.board.record.Doubted ||
		wholefile.Exists(a.board.dir.Path("board.json")) {
		t.Fatalf("without a reason: %+v, %v", a.board.record, err)
	}
	a.board.state.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Cluster: "c", Alarms: bootstrap.AlarmCorrupt}}
	for range 2 {
		err := a.board.updateRecord(a.fleet.activeProfile())
		onDisk, readErr := a.board.dir.Identity()
		if err := errors.Join(err, readErr); err != nil || !onDisk.Doubted {
			t.Errorf("on disk: %+v, %v", onDisk, err)
		}
		a.board.state.Peers = nil
	}
}

func TestBoardWithoutItsPromisesDrawsANewLife(t *testing.T) {
	board := func(t *testing.T) *Agent {
		p := loopbackProfile(t, 3, 3, loopback(t, 1)[0])
		a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a",
			Record: bootstrap.Record{Life: "a1"}}}}
		f := profileFile{path: p}
		if !f.load(time.Now()) {
			t.Fatal(f.problem)
		}
		fleet := f.profile.Fleet()
		a.board.record.Fleet = &fleet
		return a
	}
	a := board(t)
	if err := a.board.newLifeWithoutRecord(); err != nil || a.board.record.Life == "a1" {
		t.Errorf("life %s, %v: it may have promised in that life", a.board.record.Life, err)
	}
	onDisk, err := a.board.dir.Identity()
	if err != nil || onDisk.Life != a.board.record.Life {
		t.Errorf("on disk: %+v, %v", onDisk, err)
	}
	for name, edit := range map[string]func(*Agent){
		"free":    func(a *Agent) { a.board.record.Fleet = nil },
		"born":    func(a *Agent) { a.board.record.Born = true },
		"begun":   func(a *Agent) { a.board.record.Intent.Do = bootstrap.IntentFound },
		"with it": func(a *Agent) { os.WriteFile(a.board.dir.Path("founding.json"), []byte("{}"), 0o600) },
	} {
		a := board(t)
		edit(a)
		if err := a.board.newLifeWithoutRecord(); err != nil || a.board.record.Life != "a1" {
			t.Errorf("%s: life %s, %v; want the old one", name, a.board.record.Life, err)
		}
	}
}

func TestRepairedDiskIsNoticed(t *testing.T) {
	s := newDir(t)
	a := &Agent{board: board{dir: s, record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}},
		disk: bootstrap.Disk{State: bootstrap.DiskMember}}, etcd: supervisor.New(nil, zerolog.Nop())}
	if a.board.recheckDisk(time.Now(), false); a.board.disk.Signature != bootstrap.MatchUnknown {
		t.Fatalf("signature %v before the file is back", a.board.disk.Signature)
	}
	if err := s.SignData(a.board.record); err != nil {
		t.Fatal(err)
	}
	if a.board.recheckDisk(time.Now(), false); a.board.disk.Signature != bootstrap.MatchSame {
		t.Errorf("signature %v; the file is back", a.board.disk.Signature)
	}
	a.board.state.Row, a.board.inspected = bootstrap.Damaged, time.Now()
	if a.board.recheckDisk(a.board.inspected.Add(time.Second), false); a.board.disk.State != bootstrap.DiskMember {
		t.Error("it looks all the time")
	}
	if a.board.recheckDisk(a.board.inspected.Add(diskRecheck), false); a.board.disk.State != bootstrap.DiskEmpty {
		t.Errorf("state %v; the damaged directory was moved away", a.board.disk.State)
	}
}
