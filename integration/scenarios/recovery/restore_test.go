package recovery

import (
	"fmt"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestRestore_WhileClientsWrite: keys that somebody deleted come back into the running cluster, from a snapshot of a
// board and from a file. Nothing else changes, and writes go on.
func TestRestore_WhileClientsWrite(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	keep, follower := c.Leader, c.Followers[0]
	for _, key := range []string{"/app/one", "/app/two"} {
		f.Eventually("a key is written", f.Accepts(keep, key, "value"))
	}
	name, _, _ := strings.Cut(f.Must(keep, "agent", "snapshot", "save"), ":")
	const file = "/run/lab.db"
	f.Must(follower, "agent", "snapshot", "save", file)
	w := f.Write(c.Voters...)
	forget := func() { f.Must(keep, "agent", "etcdctl", "del", "--prefix", "/app/") }

	forget()
	if said := f.Must(keep, "agent", "restore", "--check", "--prefix", "/app/", name); !strings.Contains(said,
		"would restore 2 deleted keys") {
		t.Errorf("only asked: %s", said)
	}
	t.Log(f.Must(keep, "agent", "restore", "--yes", "--missing", name))
	f.MustHold(follower, "/app/one", "value")

	forget()
	t.Log(f.Must(follower, "agent", "restore", "--yes", "--missing", file))
	f.MustHold(keep, "/app/two", "value")
	f.Eventually("writes go on", w.Reaches(w.Acknowledged()+50))
	w.Stop()
	f.SameData(c.Leader)
}

// TestRestore_FromHistoryBeyondTheQuota: the deleted keys and their copies do not fit together, so the boards drop the
// history that the restore reads from.
func TestRestore_FromHistoryBeyondTheQuota(t *testing.T) {
	testtier.Extended(t)
	const keys = 15
	f := fleet.New(t, 1)
	_, c := f.Found(fill.SmallQuota(1, 1))
	client, revision := f.LocalClient(c.Leader), int64(0)
	for n := range keys {
		r, err := client.Put(t.Context(), fill.Key(n), strings.Repeat("x", fill.LargeValue))
		if err != nil {
			t.Fatal(err)
		}
		revision = r.Header.Revision
	}
	restore := func(source ...string) string {
		f.Etcdctl(c.Leader, "del", "--prefix", fill.Prefix)
		out := f.Must(c.Leader, "agent", append([]string{"restore", "--yes", "--missing", "--revision",
			fmt.Sprint(revision)}, source...)...)
		if got := strings.Count(f.Etcdctl(c.Leader, "get", "--prefix", "--keys-only", fill.Prefix),
			fill.Prefix); got != keys {
			t.Fatalf("%d of %d keys are back:\n%s", got, keys, out)
		}
		return out
	}
	words := strings.Fields(restore())
	// The undo snapshot, which the last line names, has the revision that the cluster has dropped.
	restore(words[len(words)-1])
}
