package snapshots

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/agent/control"
)

func TestCourier(t *testing.T) {
	for _, c := range []struct {
		name, child, want string
		patience          time.Duration
	}{
		{"silent", "exec sleep 600", "/mnt is not responding", 50 * time.Millisecond},
		{"killed", `echo '{"mounted": true}'; kill -9 $$`, "exited early", time.Minute},
		{"failed", `echo '{"done": true, "failed": "no room"}'`, "no room", time.Minute},
	} {
		courier := Courier{Argv: []string{"sh", "-c", c.child}, Patience: c.patience}
		_, err := courier.Deliver(t.Context(), NewStore(t.TempDir()), control.Snapshot{}, "/mnt", "pi-1")
		if err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, ErrHangs) != (c.name == "silent") {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
		if <-courier.ended; courier.Stuck() {
			t.Errorf("%s: the child counts as stuck after its end", c.name)
		}
	}
}

// TestCopyOut_AfterANewCard: the medium has higher numbers than the board. The newest copy must not be pruned as the
// oldest, and must be made only once.
func TestCopyOut_AfterANewCard(t *testing.T) {
	store, medium := NewStore(t.TempDir()), t.TempDir()
	copyOut := func(number int, revision int64) (string, bool) {
		known := control.Snapshot{Name: fmt.Sprintf("%04d-%d", number, revision), Cluster: "c", Revision: revision}
		if err := os.WriteFile(filepath.Join(store.dir, known.Name+data), []byte("of etcd"), 0o600); err != nil {
			t.Fatal(err)
		}
		path, copied, err := store.copyOut(t.Context(), known, medium, "pi-1", func() error { return nil })
		if _, serr := os.Stat(path); err != nil || serr != nil {
			t.Fatal(err, serr)
		}
		return filepath.Base(path), copied
	}
	for number := 30; number < 35; number++ {
		copyOut(number, int64(number))
	}
	for _, first := range []bool{true, false} {
		if name, copied := copyOut(2, 99); name != "0035-99.db.gz" || copied != first {
			t.Errorf("%s, copied %v, want %v", name, copied, first)
		}
	}
}

func TestOnlyAKnownAbsenceIsAbsent(t *testing.T) {
	for err, want := range map[error]Delivery{
		nil:            {Mounted: true},
		ErrNoMedium:    {Absent: true},
		syscall.ENOENT: {Absent: true, Missing: true},
		syscall.EACCES: {Denied: true},
		syscall.EIO:    {},
	} {
		if got := deliveryOf(err); got != want {
			t.Errorf("%v: got %+v, want %+v", err, got, want)
		}
	}
}
