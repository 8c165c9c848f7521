package etcd

import (
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/etcdtest"
)

// TestLogEndNotKnown: half a log tells nothing of its end.
func TestLogEndNotKnown(t *testing.T) {
	whole := etcdtest.WriteLog(t, func(w *wal.WAL) {
		etcdtest.Save(t, w, etcdtest.HardState(2, 4), etcdtest.Entries(2, 1, 7)...)
	})
	file := func(dir string) string {
		names, err := datafile.LogFiles(datadir.ToWALDir(dir))
		if err != nil || len(names) != 1 {
			t.Fatal(names, err)
		}
		return filepath.Join(datadir.ToWALDir(dir), names[0])
	}
	t.Run("torn, which a start mends", func(t *testing.T) {
		dir := copied(t, whole)
		if err := os.Truncate(file(dir), lastRecord(t, dir)-3); err != nil {
			t.Fatal(err)
		}
		if d, err := subprocess().Inspect(t.Context(), dir); err != nil || !d.Torn ||
			d.Log != (bootstrap.LogPosition{Term: 2, Index: 7}) {
			t.Errorf("%+v, %v", d, err)
		}
	})
	t.Run("damaged", func(t *testing.T) {
		dir := copied(t, whole)
		overwrite(t, file(dir), lastRecord(t, dir)-12, []byte{0xff, 0xfe, 0xfd})
		if d, err := subprocess().Inspect(t.Context(), dir); err != nil || d.State != bootstrap.DiskDamaged ||
			d.Log != (bootstrap.LogPosition{}) {
			t.Errorf("%+v, %v", d, err)
		}
	})
	t.Run("torn before another file", func(t *testing.T) {
		dir := copied(t, whole)
		if err := os.Truncate(file(dir), lastRecord(t, dir)-3); err != nil {
			t.Fatal(err)
		}
		later := filepath.Join(datadir.ToWALDir(dir), "0000000000000001-0000000000000008.wal")
		if err := os.WriteFile(later, make([]byte, 4096), 0o600); err != nil {
			t.Fatal(err)
		}
		if d, err := subprocess().Inspect(t.Context(), dir); err != nil || d.Log != (bootstrap.LogPosition{}) {
			t.Errorf("%+v, %v", d, err)
		}
	})
}

func copied(t *testing.T, from string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "etcd")
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestLogEndOfMember: a real member's log ends where the member said that it was, whether it stopped cleanly or not,
// and with snapshots in it.
func TestLogEndOfMember(t *testing.T) {
	t.Parallel()
	c := members(t, 1, TLSFiles{})[0]
	c.BoardMemory = 256 << 20 // the least: a snapshot every 1000 entries
	ch, client := lone(t, c)
	for range 20 {
		put(t, client, "key", "value")
	}
	said := saidApplied(t, client, c)
	kill(t, ch)
	endsAt(t, c.Dir, said)

	ch, client = lone(t, restarted(c))
	for range 1100 {
		put(t, client, "key", "value")
	}
	said = saidApplied(t, client, c)
	if err := ch.Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	endsAt(t, c.Dir, said)
	if log, err := datafile.ReadLog(datadir.ToWALDir(c.Dir)); err != nil || !log.Snapshots {
		t.Errorf("the log has no snapshot: %+v, %v", log, err)
	}
}

// saidApplied is the last entry that a member says it has applied.
func saidApplied(t *testing.T, client *Client, c Config) bootstrap.LogPosition {
	t.Helper()
	r, err := client.c.Status(t.Context(), c.ClientURL)
	if err != nil {
		t.Fatal(err)
	}
	return bootstrap.LogPosition{Term: r.RaftTerm, Index: r.RaftAppliedIndex}
}

func endsAt(t *testing.T, dir string, want bootstrap.LogPosition) {
	t.Helper()
	d, err := subprocess().Inspect(t.Context(), dir)
	if err != nil || d.Log != want {
		t.Errorf("the log ends at %+v, %v; want %+v", d.Log, err, want)
	}
}
