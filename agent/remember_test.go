package agent

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
)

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
			if err := a.board.remember(a.fleet.inUse()); err != nil {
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

// That members differed must outlast the agent: the next one may find this member
// removed, and know nothing else of it.
func TestDoubtIsRemembered(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a",
		Record: bootstrap.Record{Life: "a1", Past: bootstrap.Past{Born: true}}},
		disk: bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame, Cluster: "c"}},
		etcd: supervisor.New(nil, zerolog.Nop())}
	a.board.state.Disk = a.board.disk
	if err := a.board.remember(a.fleet.inUse()); err != nil || a.board.record.Doubted ||
		wholefile.Exists(a.board.dir.Path("board.json")) {
		t.Fatalf("without a reason: %+v, %v", a.board.record, err)
	}
	a.board.state.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Cluster: "c", Alarms: bootstrap.AlarmCorrupt}}
	for range 2 {
		err := a.board.remember(a.fleet.inUse())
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
		a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}}}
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
