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
			a := &Agent{self: self{dir: newDir(t), disk: c.disk, board: statedir.Record{ID: "a",
				Record: bootstrap.Record{Life: "a1", Past: bootstrap.Past{Intent: intent}}}},
				runner: supervisor.NewRunner(nil, zerolog.Nop())}
			if err := a.self.remember(a.fleet.inUse()); err != nil {
				t.Fatal(err)
			}
			if a.self.board.Born != c.born || (a.self.board.Intent == intent) == c.born {
				t.Fatalf("born %v, intent %v", a.self.board.Born, a.self.board.Intent)
			}
			onDisk, err := a.self.dir.Identity()
			if c.born && (err != nil || !onDisk.Born) {
				t.Errorf("on disk: %+v, %v", onDisk, err)
			}
		})
	}
}

// That members differed must outlast the agent: the next one may find this member
// removed, and know nothing else of it.
func TestDoubtIsRemembered(t *testing.T) {
	a := &Agent{self: self{dir: newDir(t), board: statedir.Record{ID: "a",
		Record: bootstrap.Record{Life: "a1", Past: bootstrap.Past{Born: true}}},
		disk: bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame, Cluster: "c"}},
		runner: supervisor.NewRunner(nil, zerolog.Nop())}
	a.self.state.Disk = a.self.disk
	if err := a.self.remember(a.fleet.inUse()); err != nil || a.self.board.Doubted ||
		wholefile.Exists(a.self.dir.Path("board.json")) {
		t.Fatalf("without a reason: %+v, %v", a.self.board, err)
	}
	a.self.state.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Cluster: "c", Alarms: bootstrap.AlarmCorrupt}}
	for range 2 {
		err := a.self.remember(a.fleet.inUse())
		onDisk, readErr := a.self.dir.Identity()
		if err := errors.Join(err, readErr); err != nil || !onDisk.Doubted {
			t.Errorf("on disk: %+v, %v", onDisk, err)
		}
		a.self.state.Peers = nil
	}
}

func TestBoardWithoutItsPromisesDrawsANewLife(t *testing.T) {
	board := func(t *testing.T) *Agent {
		p := loopbackProfile(t, 3, 3, loopback(t, 1)[0])
		a := &Agent{self: self{dir: newDir(t), board: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}}}
		f := profileFile{path: p}
		if !f.load(time.Now()) {
			t.Fatal(f.problem)
		}
		fleet := f.profile.Fleet()
		a.self.board.Fleet = &fleet
		return a
	}
	a := board(t)
	if err := a.self.newLifeWithoutRecord(); err != nil || a.self.board.Life == "a1" {
		t.Errorf("life %s, %v: it may have promised in that life", a.self.board.Life, err)
	}
	onDisk, err := a.self.dir.Identity()
	if err != nil || onDisk.Life != a.self.board.Life {
		t.Errorf("on disk: %+v, %v", onDisk, err)
	}
	for name, edit := range map[string]func(*Agent){
		"free":    func(a *Agent) { a.self.board.Fleet = nil },
		"born":    func(a *Agent) { a.self.board.Born = true },
		"begun":   func(a *Agent) { a.self.board.Intent.Do = bootstrap.IntentFound },
		"with it": func(a *Agent) { os.WriteFile(a.self.dir.Path("founding.json"), []byte("{}"), 0o600) },
	} {
		a := board(t)
		edit(a)
		if err := a.self.newLifeWithoutRecord(); err != nil || a.self.board.Life != "a1" {
			t.Errorf("%s: life %s, %v; want the old one", name, a.self.board.Life, err)
		}
	}
}

func TestRepairedDiskIsNoticed(t *testing.T) {
	s := newDir(t)
	a := &Agent{self: self{dir: s, board: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}},
		disk: bootstrap.Disk{State: bootstrap.DiskMember}}, runner: supervisor.NewRunner(nil, zerolog.Nop())}
	if a.self.lookAgain(time.Now(), false); a.self.disk.Signature != bootstrap.MatchUnknown {
		t.Fatalf("signature %v before the file is back", a.self.disk.Signature)
	}
	if err := s.SignData(a.self.board); err != nil {
		t.Fatal(err)
	}
	if a.self.lookAgain(time.Now(), false); a.self.disk.Signature != bootstrap.MatchSame {
		t.Errorf("signature %v; the file is back", a.self.disk.Signature)
	}
	a.self.state.Row, a.self.inspected = bootstrap.Damaged, time.Now()
	if a.self.lookAgain(a.self.inspected.Add(time.Second), false); a.self.disk.State != bootstrap.DiskMember {
		t.Error("it looks all the time")
	}
	if a.self.lookAgain(a.self.inspected.Add(lookEvery), false); a.self.disk.State != bootstrap.DiskEmpty {
		t.Errorf("state %v; the damaged directory was moved away", a.self.disk.State)
	}
}
