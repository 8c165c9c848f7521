package agent

import (
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/peer/peertest"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/problem"
)

// filesIn returns the content of every file below dir, by path.
func filesIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || e.Name() == "lock" {
			return err
		}
		text, err := os.ReadFile(path)
		files[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestNewerFileHoldsTheBoardAndNothingChanges(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 3, 3, at)
	for _, name := range []string{"board.json", "founding.json", "epoch.json", "keys.json", "owners.json", "disk.json",
		"certs.json", "peers.json", "events.jsonl", "etcd/owner.json", "archive/0001-removed-a1/reason.json",
		"snapshots/000001.json", "unknown-to-this-version.json"} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			dirWithData(t, dir, profile, losses()["removed"])
			state := filepath.Join(dir, "state")
			file := filepath.Join(state, name)
			put(t, file, `{"sum":"of another kind","format":3,"id":["another type"]}`+"\n")
			before := filesIn(t, state)
			r := startAgent(t, dir, "one", at, "")
			s := r.status(t, "it says so", inState("newer-version"))
			if !s.Board.Holding || !strings.Contains(s.Board.Why, file+": written by a newer version") ||
				strings.Contains(s.Board.Why+s.Board.Hint+r.log.String(), "damaged") {
				t.Errorf("%+v", s.Board)
			}
			if err := r.client.Command(t.Context(), control.Yield); !errors.Is(err, control.ErrRefused) {
				t.Errorf("a request is answered with %v", err)
			}
			if err := r.stop(); err != nil {
				t.Fatal(err)
			}
			if after := filesIn(t, state); !maps.Equal(before, after) {
				t.Errorf("the files changed from\n%.100q\nto\n%.100q", before, after)
			}
		})
	}
}

func TestStartKeepsUnknownKeysOfTheBoardFile(t *testing.T) {
	at := loopback(t, 1)[0]
	dir := t.TempDir()
	file := filepath.Join(dir, "state", "board.json")
	start := func() string {
		r := startAgent(t, dir, "one", at, "")
		r.status(t, "idle", inState("idle/no-profile"))
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		return filesIn(t, filepath.Dir(file))[file]
	}
	// Without its checksum, which would not fit any more.
	_, keys, _ := strings.Cut(start(), `",`)
	put(t, file, `{"later": {"rack": 4},`+strings.Replace(keys, `"kind":`, `"nested": true, "kind":`, 1))
	text := start()
	for _, want := range []string{`"seq": 2`, `"rack": 4`, `"nested": true`} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is not in %s", want, text)
		}
	}
}

// The package asks for a restart after it has installed another version, which may be able to read the file.
func TestBoardThatStandsStillRestartsByRequest(t *testing.T) {
	for state, text := range map[string]string{"newer-version": `{"format":3}`, "damaged": `{"id": "ha`} {
		dir := t.TempDir()
		put(t, filepath.Join(dir, "state", "board.json"), text)
		r := startAgent(t, dir, "one", loopback(t, 1)[0], "")
		before := r.status(t, "it says so", inState(state))
		if err := r.client.Send(t.Context(), control.Restart, control.RestartRequest{}); err != nil {
			t.Fatalf("%s: %v", state, err)
		}
		r.status(t, "restarted", func(s control.Status) bool { return s.Board.AgentRun != before.Board.AgentRun })
	}
}

func TestMessagesHaveAFormatAndNewerOnesAreIgnored(t *testing.T) {
	at := loopback(t, 1)[0]
	p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 3, 3, at))
	p.pass()
	agree, other := p.fleet.agree, boardID("two")
	router, sent := peertest.Capture()
	agree.router = router
	agree.send(founding.Message{Type: founding.TypePrepare, From: other, To: p.board.record.ID,
		Terms: agree.machine.Terms(), Ballot: founding.Ballot{Counter: 7, Board: other, Life: "b1"}})
	prepare := <-sent
	if !strings.HasPrefix(prepare, `{"format":1,`) || !json.Valid([]byte(prepare)) {
		t.Fatalf("sent %s", prepare)
	}
	warns := func(w problem.Problem) bool { return strings.Contains(w.Text(), "written by a newer version") }

	p.handleMessage(discovery.Message{From: other, Payload: []byte(strings.Replace(prepare, ":1,", ":2,", 1))})
	if agree.durable.Promised.Counter != 0 || !slices.ContainsFunc(p.localWarnings(), warns) {
		t.Errorf("promised %+v, warnings %+v", agree.durable.Promised, p.localWarnings())
	}
	p.handleMessage(discovery.Message{From: other, Payload: []byte(prepare)})
	if agree.durable.Promised.Counter != 7 {
		t.Errorf("the same message in this version's format is not answered: %+v", agree.durable)
	}
}
