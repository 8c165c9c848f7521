package agent

import (
	"os"
	"strings"
	"testing"

	"muster/bootstrap"
)

func TestRosterOutlastsTheAgent(t *testing.T) {
	dir := t.TempDir()
	put(t, dir+"/state/members.json", `{"sum":"0","clus`)
	p := openManual(t, dir, "one", loopback(t, 1)[0], "")
	if !strings.Contains(p.said.String(), "members.json") {
		t.Errorf("the damaged file is not reported: %s", p.said)
	}
	p.board.disk.Cluster = "c"
	read := bootstrap.Observation{Cluster: bootstrap.Cluster{ID: "c", Members: []bootstrap.Member{{ID: "m", Name: "pi"}}}}
	p.witness.learn(&read, &p.board)
	stored, err := p.board.dir.Roster()
	if err != nil || stored.Cluster != "c" || len(stored.Members) != 1 {
		t.Fatalf("stored %+v, %v", stored, err)
	}
	// The next agent reads the same list again.
	next, path := witness{roster: stored}, p.board.dir.Path("members.json")
	put(t, path, "untouched")
	next.learn(&read, &p.board)
	if text, err := os.ReadFile(path); err != nil || string(text) != "untouched" {
		t.Errorf("written with nothing new: %s, %v", text, err)
	}
}
