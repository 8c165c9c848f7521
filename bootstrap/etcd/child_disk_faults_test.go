package etcd

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"golang.org/x/sys/unix"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/integration/boards"
)

// mounted starts a child in a mount namespace of its own, after script has run
// there with the data directory as $0. The mounts end with the child.
func mounted(t *testing.T, script string, c Config) *Child {
	t.Helper()
	if os.Geteuid() != 0 {
		boards.Refuse(t, "only root may mount")
	}
	if out, err := exec.Command("unshare", "--mount", "mount", "--version").CombinedOutput(); err != nil {
		boards.Refuse(t, "cannot run mount in a mount namespace: "+err.Error()+" "+string(out))
	}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		t.Fatal(err)
	}
	argv := append([]string{"unshare", "--mount", "/bin/sh", "-c", script + ` && exec "$@"`, c.Dir}, childArgs()...)
	ch, err := Spawn(argv, c, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(ch.Kill)
	return ch
}

// TestDiskFull: a disk that fills up ends etcd, and the parent can say why.
func TestDiskFull(t *testing.T) {
	t.Parallel()
	c := members(t, 1, TLSFiles{})[0]
	ch := mounted(t, `mount -t tmpfs -o size=24m tmpfs "$0"`, c)
	next(t, ch, EventStarted)
	next(t, ch, EventReady)
	client := dial(t, c)
	value := strings.Repeat("x", 512<<10)
	eventually(t, "a write fails", func() bool {
		// The server may end meanwhile, and the client would wait for it.
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, err := client.c.Put(ctx, "key", value)
		return err != nil
	})
	if e := ended(t, ch); e.Fault() != bootstrap.FaultFull {
		t.Errorf("ended as %v, cause %v", e, e.Fault())
	}
	// A start on a disk without room.
	ch = mounted(t, `mount -t tmpfs -o size=1m tmpfs "$0"`, c)
	if e := ended(t, ch); e.Fault() != bootstrap.FaultFull {
		t.Errorf("start: ended as %v, cause %v", e, e.Fault())
	}
}

// TestDiskReadOnly: a start on a file system that was mounted read-only.
func TestDiskReadOnly(t *testing.T) {
	t.Parallel()
	c, _ := made(t)
	ch := mounted(t, `mount --bind "$0" "$0" && mount -o remount,ro,bind "$0"`, restarted(c))
	if e := ended(t, ch); e.Fault() != bootstrap.FaultReadOnly {
		t.Errorf("ended as %v, cause %v", e, e.Fault())
	}
}

// TestForgotten: a log that lost its end is no damage to the eye, but the leader
// remembers what it held.
func TestForgotten(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	children, ready := spawnAll(t, cs)
	c := dial(t, cs...)
	s, err := c.Status(t.Context(), cs[0].ClientURL)
	if err != nil {
		t.Fatal(err)
	}
	follower := 0
	if s.Leader == ready[0].MemberID {
		follower = 1
	}
	for range 20 {
		put(t, c, "key", "value")
	}
	// Its own linearizable answer shows that it has all of them.
	if _, err := dial(t, cs[follower]).Revision(t.Context()); err != nil {
		t.Fatal(err)
	}
	kill(t, children[follower])
	forget(t, cs[follower].Dir, 10)
	d, err := subprocess().Inspect(t.Context(), cs[follower].Dir)
	if err != nil {
		t.Fatal(err)
	}
	// What the database has applied meanwhile tells; it takes in all that is new ten times a second.
	if noticed := strings.Contains(d.Why, "truncated"); noticed != (d.State == bootstrap.DiskDamaged) || !noticed &&
		d.State != bootstrap.DiskMember {
		t.Errorf("inspect: %+v", d)
	}
	ch := spawn(t, restarted(cs[follower]))
	if e := ended(t, ch); e.Kind != ExitPanic || e.Fault() != bootstrap.FaultDamaged ||
		!strings.Contains(e.LastWords, "tocommit") {
		t.Errorf("ended as %v, cause %v", e, e.Fault())
	}
}

// forget overwrites the last n records of the newest log file with zeros.
func forget(t *testing.T, dir string, n int) {
	t.Helper()
	names, err := datafile.LogFiles(datadir.ToWALDir(dir))
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	path := filepath.Join(datadir.ToWALDir(dir), names[len(names)-1])
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// A record is its length and padding in eight bytes, then itself
	// (server/storage/wal/encoder.go, encodeFrameSize).
	var starts []int
	at := 0
	for at+8 <= len(b) {
		frame := binary.LittleEndian.Uint64(b[at:])
		if frame == 0 {
			break
		}
		starts = append(starts, at)
		size := int(frame &^ (0xff << 56))
		if frame>>63 == 1 {
			size += int(frame >> 56 & 7)
		}
		at += 8 + size
	}
	if len(starts) <= n {
		t.Fatalf("%d records", len(starts))
	}
	from := starts[len(starts)-n]
	overwrite(t, path, int64(from), make([]byte, at-from))
}

func TestInspectOfAClosedDirectoryIsUnknown(t *testing.T) {
	closed := filepath.Join(t.TempDir(), "closed")
	if err := os.Mkdir(closed, 0); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 { // root may read everything
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		const nobody = 65534
		if err := unix.Setfsuid(nobody); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = unix.Setfsuid(0) }()
	}
	if d, err := subprocess().Inspect(t.Context(), closed); !errors.Is(err, fs.ErrPermission) ||
		d.State != bootstrap.DiskUnknown {
		t.Errorf("%+v, %v", d, err)
	}
}
