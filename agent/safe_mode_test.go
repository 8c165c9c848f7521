package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/wholefile"
)

// TestDamagedBoardFileIsTold: the agent stays up, reports the damage, and restarts once the file is repaired.
func TestDamagedBoardFileIsTold(t *testing.T) {
	at := loopback(t, 1)[0]
	dir := t.TempDir()
	file := filepath.Join(dir, "state", "board.json")
	put(t, file, `{"id": "ha`)
	r := startAgent(t, dir, "one", at, "")
	s := r.status(t, "it says so", inState("damaged"))
	if !s.Board.Holding || !strings.Contains(s.Board.Why, file) || s.Board.Hint == "" {
		t.Errorf("%+v", s.Board)
	}
	if err := r.client.Command(t.Context(), control.Leave); !errors.Is(err, control.ErrRefused) {
		t.Errorf("a request is answered with %v", err)
	}
	if b, err := os.ReadFile(file); err != nil || string(b) != `{"id": "ha` {
		t.Errorf("the file was touched: %s, %v", b, err)
	}
}

// TestDamagedPlanIsLearnedAgain: a board with data loses only its promise, which it no longer needs. An empty board
// begins a new life, because it may have promised.
func TestDamagedPlanIsLearnedAgain(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	for _, c := range []struct {
		name string
		data bool
	}{{"data", true}, {"none", false}} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			dirWithData(t, dir, profile, losses()["removed"])
			if !c.data {
				state := dirOf(t, filepath.Join(dir, "state"))
				b := onDisk(t, state)
				b.Born = false
				err := errors.Join(os.RemoveAll(state.Path("etcd")), write(state, "board.json", b))
				if err != nil {
					t.Fatal(err)
				}
			}
			put(t, filepath.Join(dir, "state", "founding.json"), `{"record": {"promised"`)
			p := openManual(t, dir, "one", at, profile)
			p.pass()
			if p.fleet == nil || p.fleet.agree.machine.Chosen() != nil ||
				!wholefile.Exists(p.board.dir.Path("founding.json.damaged")) {
				t.Fatalf("the board is idle, or believes a damaged plan: %q", p.profile.problem)
			}
			if same := p.board.record.Life == "a1a1a1a1a1a1a1a1"; same != c.data {
				t.Errorf("life %s, with data: %v", p.board.record.Life, c.data)
			}
		})
	}
}
