package agent

import (
	"encoding/json"
	"strings"
	"testing"

	"muster/bootstrap"
)

// TestLogIsExplained says how far the log here is, and, as long as it counts, what others remember.
func TestLogIsExplained(t *testing.T) {
	s := bootstrap.State{}
	s.Disk = bootstrap.Disk{State: bootstrap.DiskMember, Member: "m1", Cluster: "c",
		Log: bootstrap.Mark{Term: 5, Index: 200}}
	s.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-02"}}
	s.Recalled = []bootstrap.Recall{{Board: "b", Bearers: []bootstrap.Bearer{
		{Member: "m1", Log: bootstrap.Mark{Term: 5, Index: 500}}, {Member: "m0",
			Log: bootstrap.Mark{Term: 1, Index: 9}}}}}
	want := " Its log is at entry 200 of term 5. pi-02 remembers it at entry 500 of term 5."
	if got := diskSeen(s); !strings.HasSuffix(got, want) || strings.Contains(got, "entry 9") {
		t.Errorf("says %q, want …%q", got, want)
	}
	s.Disk.Watched = true
	if got := diskSeen(s); strings.Contains(got, "remembers") {
		t.Errorf("says %q of a disk that this agent has run", got)
	}
	s.Disk.Log = bootstrap.Mark{}
	if got := diskSeen(s); strings.Contains(got, "entry") {
		t.Errorf("says %q of a log that is not known", got)
	}
}

// TestDumpOfARunningAgentDecidesTheSame: what `agent explain --dump` prints is enough for a row test.
func TestDumpOfARunningAgentDecidesTheSame(t *testing.T) {
	at := loopback(t, 1)[0]
	r := power(t, t.TempDir(), "one", at, loopbackProfile(t, 3, 3, at))
	status := r.status(t, "it waits for the others", inState("found/waiting"))
	dump, err := r.client.State(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var state bootstrap.State
	if err := json.Unmarshal(dump, &state); err != nil {
		t.Fatal(err)
	}
	if a := bootstrap.Decide(state); string(a.Row) != status.Board.State || a.Why != status.Board.Why {
		t.Errorf("the dump decides %s: %s; the agent %s: %s", a.Row, a.Why, status.Board.State, status.Board.Why)
	}
}
