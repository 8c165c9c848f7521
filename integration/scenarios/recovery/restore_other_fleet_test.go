package recovery

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

func readSnapshot(t *testing.T, b *boards.Board, path string) []byte {
	t.Helper()
	snapshot, err := b.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

// TestRestore_AnotherFleet gives a fleet the snapshot of another fleet with the same name, in each way that there is.
func TestRestore_AnotherFleet(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	other, own := f.Board(1), f.Board(2)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, other)
	f.Eventually("the other fleet has a key", f.Accepts(other, "theirs", "1"))
	f.Must(other, "agent", "snapshot", "save", ownersFile)
	snapshot := readSnapshot(t, other, ownersFile)
	f.StopAgent(other)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, own)
	f.Eventually("this fleet has a key", f.Accepts(own, "ours", "1"))
	laptop := terminal.NewLaptop(f, f.Board(3), p)
	own.WriteFile(ownersFile, snapshot, 0o600)
	laptop.WriteFile("/tmp/other.db", snapshot, 0o600)

	const refusal = "another fleet that is also named"
	for _, command := range []string{
		"agent restore --yes " + ownersFile,
		"agent restore --yes - <" + ownersFile,
	} {
		if _, why, code := own.Exec(t.Context(), "sh", "-c", command); code != 5 || !strings.Contains(why, refusal) {
			t.Fatalf("%s: exit %d, %s", command, code, why)
		}
	}
	laptop.Says("agent restore other.db --yes --profile lab.yaml", 5, refusal, "--other-fleet")
	f.MustHold(own, "ours", "1")
	if list := f.Must(own, "agent", "snapshot", "list"); strings.Contains(list, "from a file") {
		t.Errorf("a refused restore has left its file behind:\n%s", list)
	}

	laptop.Says("agent restore other.db --yes --profile lab.yaml --other-fleet", 0, "1 deleted key restored and 1 newer key removed")
	f.MustHold(own, "theirs", "1")
}

// TestRestore_AnotherFleet_Resumed: status suggests --resume to anyone who sees the unfinished restore, and that person
// may not know whose keys it writes.
func TestRestore_AnotherFleet_Resumed(t *testing.T) {
	testtier.Extended(t)
	h := newHalfway(t, 2, 1, 3000, 500)
	h.Must(h.Caller, "agent", "snapshot", "save", ownersFile)
	snapshot := readSnapshot(t, h.Caller, ownersFile)
	h.StartOver()
	h.Profile, h.Roles = h.Found(fleet.Profile{Cluster: "barn", Boards: 2, Voters: 1})
	h.Caller, h.Client = h.Standbys[0], h.LocalClient(h.Leader)
	h.AwaitWrites(h.Client)
	h.Caller.WriteFile(ownersFile, snapshot, 0o600)

	id := h.Interrupt(h.Losses()["SIGKILL"], "restore", "--yes", "--other-fleet", ownersFile)
	before := h.Count()
	h.Expect(h.Caller, 0, []string{"To undo it"}, "restore", "--resume", id, "--check")
	h.Expect(h.Caller, 5, []string{"another fleet", "--other-fleet"}, "restore", "--resume", id, "--yes")
	if n := h.Count(); n != before {
		t.Errorf("the refused command has turned %d keys into %d", before, n)
	}
	h.Expect(h.Caller, 0, []string{"Restore complete"}, "restore", "--resume", id, "--yes", "--other-fleet")
	if n := h.Count(); n != h.Keys {
		t.Errorf("there are %d keys", n)
	}
}
