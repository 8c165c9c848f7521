package statedir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/wholefile"
)

func openWatched(t *testing.T) *Dir {
	t.Helper()
	d, err := OpenWatched(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	d.writes.stat = filepath.Join(t.TempDir(), "stat") // other programs keep this machine's disk busy
	if err := os.WriteFile(d.writes.stat, []byte("7 0 0 0 7"), 0o600); err != nil {
		t.Fatal(err)
	}
	return d
}

func awaitHealth(t *testing.T, d *Dir, met func(Health) bool) {
	t.Helper()
	for limit := time.Now().Add(time.Minute); !met(d.Health(time.Now(), false)); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("still %+v", d.Health(time.Now(), false))
		}
	}
}

func TestNoWriteOvertakesOneThatHangs(t *testing.T) {
	t.Parallel()
	d, answers := openWatched(t), make(chan struct{})
	if err := d.guarded(func() error { <-answers; return nil }); !errors.Is(err, errHangs) {
		t.Fatalf("a write that does not return: %v", err)
	}
	var record Record
	if err := d.Keep(&record, Record{ID: "next"}); !errors.Is(err, errHangs) || wholefile.Exists(d.Path(boardFile)) {
		t.Errorf("the next write: %v", err)
	}
	if h := d.Health(time.Now(), false); !h.Hangs {
		t.Errorf("meanwhile: %+v", h)
	}
	close(answers)
	awaitHealth(t, d, Health.Writable)
	if err := d.Keep(&record, Record{ID: "next"}); err != nil || wholefile.Exists(d.Path(probeFile)) {
		t.Errorf("afterwards: %v; or the probe was left behind", err)
	}
}

func TestABarredDirectoryWritesNothing(t *testing.T) {
	t.Parallel()
	d := openWatched(t)
	if d.Bar(nil) || d.Bar(syscall.EACCES) || !d.Bar(fmt.Errorf("write: %w", syscall.ENOSPC)) {
		t.Fatal("only a fault of the disk bars it")
	}
	awaitHealth(t, d, func(h Health) bool { return h.Mended })
	err := d.Keep(&Record{}, Record{ID: "next"})
	if h := d.Health(time.Now(), false); h.Fault != bootstrap.FaultFull || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("until the agent has restarted: %+v, %v", h, err)
	}
}

func TestASlowDiskDoesNotHang(t *testing.T) {
	after := func(completed func(second int) string) time.Duration {
		var w wait
		begin, second := time.Now(), 0
		for !w.hangs(begin.Add(time.Duration(second)*time.Second), completed(second)) {
			second++
		}
		return time.Duration(second) * time.Second
	}
	if got := after(func(int) string { return "7 7" }); got != hangAfter {
		t.Errorf("a device that does nothing hangs after %v", got)
	}
	if got := after(func(second int) string { return fmt.Sprint(second / 3) }); got != hangAnyway {
		t.Errorf("a device that works off other writes hangs after %v", got)
	}
}

func TestReadOnlyMountOfAWritableFileSystem(t *testing.T) {
	all := parseMounts("1 1 8:1 / / ro - ext4 /dev/sda1 rw,errors=remount-ro\n2 1 8:2 / /var ro - ext4 /dev/sda2 ro\n")
	if all[0].readOnly || !all[1].readOnly {
		t.Errorf("got %+v", all)
	}
}
