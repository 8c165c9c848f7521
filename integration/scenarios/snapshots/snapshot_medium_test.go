package snapshots

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestSnapshots_NoMedium: doctor reports a backup.to at which nothing is mounted. A stick that comes later gets the
// newest snapshot although nothing was written since.
func TestSnapshots_NoMedium(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: "/mnt/stick"})
	b := f.Board(1)
	f.Must(b, "mount", "-t", "tmpfs", "tmpfs", "/mnt") // hides the host's
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	f.Must(b, "agent", "snapshot", "save")
	awaitNoMedium(f, b, unmounted("/mnt/stick"))
	awaitSnapshotOf(f, b, 2)

	f.Must(b, "mkdir", "/mnt/stick")
	mountStick(t, f, b, "/mnt/stick")
	awaitCopy(f, b, 2, b)
	f.Must(b, "test", "-s", "/mnt/stick/"+b.Hostname+"/0001-2.db.gz")
	diagnosis.Await(f, "the warning ends", f.Pick(b.Index), diagnosis.Count("backup/medium", 0),
		diagnosis.Count("backup/copy", 0))
}

// TestSnapshots_MediumHangs: writes to a frozen file system block in the kernel, and no signal ends them.
func TestSnapshots_MediumHangs(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, map[string]string{"mkfs.ext4": "e2fsprogs", "fsfreeze": "util-linux"})
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: "/mnt", BackupEvery: 10 * time.Second})
	b := f.Board(1)
	mountStick(t, f, b, "/mnt")
	f.Must(b, "fsfreeze", "--freeze", "/mnt")
	thaw := sync.OnceFunc(func() { b.Exec(context.Background(), "fsfreeze", "--unfreeze", "/mnt") })
	defer thaw()

	for revision := 2; revision <= 3; revision++ {
		f.Eventually("a key is written", f.Accepts(b, "key", "value"))
		awaitSnapshotOf(f, b, revision)
	}
	diagnosis.Await(f, "the medium hangs", f.Pick(b.Index), diagnosis.Finds("medium/hangs", "/mnt"))
	if _, why, code := b.Exec(t.Context(), "agent", "snapshot", "save"); code != 1 ||
		!strings.Contains(why, "was taken, but") || !strings.Contains(why, "is not responding") {
		t.Errorf("a snapshot on request: exit code %d, %s", code, why)
	}
	f.StopAgent(b)
	f.Start(b)
	f.Await("the agent is back", f.Boards(), outside.Settled(1, 0))
	thaw()
	awaitCopy(f, b, 3, b)
}

func unmounted(facts ...string) diagnosis.Want { return diagnosis.Finds("medium/missing", facts...) }

// awaitNoMedium waits until a fleet's only board reports that its backups are on its own card alone.
func awaitNoMedium(f *fleet.Fleet, b *boards.Board, why diagnosis.Want) {
	f.T.Helper()
	diagnosis.Await(f, "no external medium", f.Pick(b.Index), why, diagnosis.Finds("backup/copy"))
	diagnosis.AwaitStatus(f, "no copy off the card", func(s diagnosis.Status) bool { return s.BackupAge.OneCard }, b)
}

func awaitSnapshotOf(f *fleet.Fleet, on *boards.Board, revision int) {
	f.T.Helper()
	diagnosis.AwaitStatus(f, fmt.Sprintf("a snapshot of revision %d", revision),
		func(s diagnosis.Status) bool { return s.Backup.Revision == revision }, on)
}

// awaitCopy waits until the status shows that a board has copied this revision to backup.to.
func awaitCopy(f *fleet.Fleet, on *boards.Board, revision int, by *boards.Board) {
	f.T.Helper()
	diagnosis.AwaitStatus(f, fmt.Sprintf("a copy of revision %d", revision), func(s diagnosis.Status) bool {
		a := s.BackupAge
		return a.Copy.Revision == revision && a.Copy.Board == by.Hostname && !a.Exported && !a.OneCard
	}, on)
}
