package snapshots

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// keepers wants verified snapshots on exactly these boards, and all boards to know of them.
func keepers(on ...*boards.Board) outside.Condition {
	var names []string
	for _, b := range on {
		names = append(names, b.Hostname)
	}
	slices.Sort(names)
	return outside.Each(func(s outside.Status) error {
		if s.Backup == nil || !slices.Equal(s.Backup.Boards, names) {
			return fmt.Errorf("%s knows of snapshots on %+v, want them on %v", s.Board.Name, s.Backup, names)
		}
		return nil
	})
}

// TestSnapshots_StandbysKeepThem: copies are taken while a client writes, where the data itself is not, and stock tools
// restore them. They outlast a power cut of the whole fleet.
func TestSnapshots_StandbysKeepThem(t *testing.T) {
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, BackupEvery: 10 * time.Second})
	w := f.Write(c.Voters...)
	f.Await("both standbys keep snapshots", f.Boards(), keepers(c.Standbys...))
	f.Show("with snapshots", c.Leader, c.Standbys[0])
	keeper := c.Standbys[0]
	list := f.Must(keeper, "agent", "snapshot", "list")
	t.Logf("%s:\n%s", keeper.Hostname, list)
	name, _, _ := strings.Cut(strings.Split(list, "\n")[1], " ")
	for _, verb := range []string{"verify", "rehearse"} {
		t.Log(f.Must(keeper, "agent", "snapshot", verb, name))
	}

	const file = "/run/lab.db"
	t.Log(f.Must(c.Followers[0], "agent", "snapshot", "save", file))
	t.Log(f.Must(c.Followers[0], "agent", "snapshot", "verify", file))
	f.Must(c.Followers[0], "agent", "etcdutl", "snapshot", "restore", file, "--data-dir", "/run/restored")
	w.Stop()

	for _, b := range f.Boards() {
		b.PowerCut()
	}
	f.Return(f.Boards()...)
	f.Await("they are still there", f.Boards(), outside.Settled(3, 2), keepers(c.Standbys...))
	f.SameData(c.Leader)
}

// TestSnapshots_BeforeANewerEtcd: a board whose data was written by an earlier minor version of etcd keeps a copy of
// it, because the newer etcd may change it for good.
func TestSnapshots_BeforeANewerEtcd(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := f.Board(1)
	f.Etcdctl(b, "put", "written", "before")
	f.StopAgent(b)
	f.Start(b)
	f.Await("back with the same etcd", f.Boards(), outside.Settled(1, 0))
	if got := f.SnapshotsOf(b); got != nil {
		t.Errorf("without an upgrade there are snapshots of etcd %v", got)
	}
	// A clean stop, so that the database has all that was written.
	f.StopAgent(b)
	b.Edit("/var/lib/muster/etcd/member/snap/db", func(data []byte) []byte {
		present, older := []byte("clusterVersion3.7."), []byte("clusterVersion3.6.")
		if !bytes.Contains(data, present) {
			t.Fatal("the database does not name this version of etcd")
		}
		return bytes.ReplaceAll(data, present, older)
	})
	f.Start(b)
	f.Await("back with a newer etcd", f.Boards(), outside.Settled(1, 0))
	f.MustHold(b, "written", "before")
	if got := f.SnapshotsOf(b); !slices.Equal(got, []string{"3.6.0"}) {
		t.Errorf("snapshots of etcd %v, want one of 3.6.0", got)
	}
}

// TestSnapshots_Rotten: the only snapshot of data that does not change rots on the card, and is replaced.
func TestSnapshots_Rotten(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupEvery: 10 * time.Second})
	b := f.Board(1)
	f.Await("it keeps a snapshot", f.Boards(), keepers(b))
	name, _, _ := strings.Cut(strings.Split(f.Must(b, "agent", "snapshot", "list"), "\n")[1], " ")
	b.Edit("/var/lib/muster/snapshots/"+name+".db.gz", func(data []byte) []byte {
		data[len(data)/2] ^= 1
		return data
	})
	f.Eventually("the list has a new one, and the damaged one", func(ctx context.Context) error {
		list, _, _ := b.Exec(ctx, "agent", "snapshot", "list")
		if rows := strings.Split(list, "\n"); len(rows) < 3 || !strings.Contains(rows[1], "verified against") ||
			!strings.Contains(rows[2], "damaged") {
			return fmt.Errorf("the list is:\n%s", list)
		}
		return nil
	})
}

// TestSnapshots_OnAnotherMedium: each snapshot is copied to the stick, and a board whose stick is gone says so.
func TestSnapshots_OnAnotherMedium(t *testing.T) {
	f := fleet.New(t, 1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: "/mnt"})
	b := f.Board(1)
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	mountStick(t, f, b, "/mnt")
	said := f.Must(b, "agent", "snapshot", "save")
	_, copied, _ := strings.Cut(strings.TrimSpace(said), "copied to ")
	if t.Log(said); !strings.HasPrefix(copied, "/mnt/"+b.Hostname+"/") {
		t.Errorf("no copy is told of: %q", said)
	}
	f.Must(b, "test", "-s", copied)
	f.Must(b, "umount", "/mnt")
	_, why, code := b.Exec(t.Context(), "agent", "snapshot", "save")
	if t.Log(why); code != 1 || !strings.Contains(why, "/mnt") || !strings.Contains(why, "could not be copied to backup.to") {
		t.Errorf("without the stick: exit code %d, %s", code, why)
	}
}
