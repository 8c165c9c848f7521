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
	"muster/internal/testtier"
)

// TestSnapshots_NoMedium: doctor reports a backup.to at which nothing is mounted. A stick that comes later gets the
// newest snapshot although nothing was written since.
func TestSnapshots_NoMedium(t *testing.T) {
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: "/mnt/stick"})
	b := f.Board(1)
	f.Must(b, "mount", "-t", "tmpfs", "tmpfs", "/mnt") // hides the host's
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	f.Must(b, "agent", "snapshot", "save")
	f.AwaitOutput(b, "doctor", "nothing is mounted at /mnt/stick", "on the card that they protect")
	f.AwaitOutput(b, "status", "the newest of revision 2", "on the card that they protect")

	f.Must(b, "mkdir", "/mnt/stick")
	mountStick(t, f, b, "/mnt/stick")
	f.AwaitOutput(b, "status", "revision 2, copied to backup.to by "+b.Hostname)
	f.Must(b, "test", "-s", "/mnt/stick/"+b.Hostname+"/0001-2.db.gz")
	f.Eventually("the warning ends", func(ctx context.Context) error {
		if out, _, _ := b.Exec(ctx, "agent", "doctor"); strings.Contains(out, "/mnt/stick") ||
			strings.Contains(out, "protect") {
			return fmt.Errorf("doctor still says:\n%s", out)
		}
		return nil
	})
}

// TestSnapshots_OneMediumIsEnough: all boards warn while none has a medium, and only its board when the medium is gone.
func TestSnapshots_OneMediumIsEnough(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, BackupTo: "/mnt"})
	voter, standby := c.Leader, c.Standbys[0]
	f.Eventually("a key is written", f.Accepts(voter, "key", "value"))
	f.AwaitOutput(voter, "doctor", "all boards: nothing is mounted at /mnt (backup.to) on any board")
	mountStick(t, f, standby, "/mnt")
	f.Must(standby, "agent", "snapshot", "save")
	f.AwaitOutput(voter, "status", "revision 2, copied to backup.to by "+standby.Hostname)
	silent := outside.Each(func(s outside.Status) error {
		if strings.Contains(s.Board.Why, "backup.to") {
			return fmt.Errorf("%s: %s", s.Board.Name, s.Board.Why)
		}
		return nil
	})
	f.Await("no board warns", f.Boards(), silent)
	f.Must(standby, "umount", "--lazy", "/mnt")
	f.AwaitOutput(voter, "doctor", standby.Hostname+": nothing is mounted at /mnt any more")
	f.Await("the other does not warn", []*boards.Board{voter}, silent)
}

// TestSnapshots_MediumHangs: writes to a frozen file system block in the kernel, and no signal ends them.
func TestSnapshots_MediumHangs(t *testing.T) {
	testtier.Long(t)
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
		f.AwaitOutput(b, "status", fmt.Sprintf("the newest of revision %d", revision))
	}
	f.AwaitOutput(b, "doctor", "/mnt does not answer")
	if _, why, code := b.Exec(t.Context(), "agent", "snapshot", "save"); code != 1 ||
		!strings.Contains(why, "the snapshot was taken") || !strings.Contains(why, "does not answer") {
		t.Errorf("a snapshot by order: exit code %d, %s", code, why)
	}
	f.StopAgent(b)
	f.Start(b)
	f.Await("the agent is back", f.Boards(), outside.Settled(1, 0))
	thaw()
	f.AwaitOutput(b, "status", "revision 3, copied to backup.to")
}
