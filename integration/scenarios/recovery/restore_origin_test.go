package recovery

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// mustWarn checks a restore, and wants a warning with these words, or none for "".
func mustWarn(f *fleet.Fleet, b *boards.Board, arguments, want string) {
	f.T.Helper()
	said := f.AwaitAnswer(b, "restore "+arguments, 0, want)
	if strings.Contains(said, "warning:") != (want != "") {
		f.T.Errorf("restore %s: want the warning %q:\n%s", arguments, want, said)
	}
}

// saveWithKey creates a fleet of one board named lab, and saves a snapshot with one key as /tmp/lab.db.
func saveWithKey(f *fleet.Fleet, b *boards.Board, key string) (snapshot []byte) {
	f.T.Helper()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	f.Eventually("a key is written", f.Accepts(b, key, "yes"))
	f.Must(b, "agent", "snapshot", "save", "/tmp/lab.db")
	return contentOf(f, b, "/tmp/lab.db")
}

func contentOf(f *fleet.Fleet, b *boards.Board, path string) []byte {
	f.T.Helper()
	content, err := b.ReadFile(path)
	if err != nil {
		f.T.Fatal(err)
	}
	return content
}

// The fleet's first snapshot stays its own through a rotation, a recovery and the loss of its card.
func TestRestore_KnowsItsOwnOldSnapshot(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	first := saveWithKey(f, b, "key")
	f.ChangeSecret(b, "rotate", "--yes")
	f.ChangeSecret(b, "rotate", "--finish", "--yes")
	mustWarn(f, b, "--check /tmp/lab.db", "")

	f.Must(b, "agent", "snapshot", "save", "/tmp/rotated.db")
	rotated := contentOf(f, b, "/tmp/rotated.db")
	f.Must(b, "agent", "profile", "show", "--full", "--out", "/tmp/rotated.yaml")
	profile := contentOf(f, b, "/tmp/rotated.yaml")
	f.Insist(b, "agent recover --replace --yes --from /tmp/rotated.db")
	mustWarn(f, b, "--check /tmp/lab.db", "")

	f.StartOver()
	b.WriteFile(restoreFile, rotated, 0o640)
	f.Join(profile, b)
	f.Await("the file is restored", f.Boards(), outside.Settled(1, 0))
	f.MustHold(b, "key", "yes")
	b.WriteFile("/tmp/first.db", first, 0o640)
	mustWarn(f, b, "--check /tmp/first.db", "")
}
