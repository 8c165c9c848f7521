package etcd

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
	bolt "go.etcd.io/bbolt"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/memlimit"
)

func subprocess() Subprocess { return Subprocess{Argv: childArgs(), Log: zerolog.Nop()} }

// endless lets the branch page at the top of a bucket point at itself; a bucket of "" is the database's top.
func endless(t *testing.T, path, bucket string) {
	t.Helper()
	var page uint64
	b, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	size := int64(b.Info().PageSize)
	if bucket != "" {
		// A small bucket has no page of its own.
		err = b.Update(func(tx *bolt.Tx) error {
			return tx.Bucket([]byte(bucket)).Put([]byte("large"), make([]byte, size))
		})
	}
	err = errors.Join(err, b.View(func(tx *bolt.Tx) error {
		page = uint64(tx.Cursor().Bucket().Root())
		if bucket != "" {
			page = uint64(tx.Bucket([]byte(bucket)).Root())
		}
		return nil
	}))
	if err := errors.Join(err, b.Close()); err != nil {
		t.Fatal(err)
	}
	// bbolt v1.5.1 internal/common/page.go: ID, flags, count, overflow; then position and size of the key, and the
	// page.
	branch := make([]byte, 16+16+1)
	binary.LittleEndian.PutUint64(branch, page)
	binary.LittleEndian.PutUint16(branch[8:], 1)
	binary.LittleEndian.PutUint16(branch[10:], 1)
	binary.LittleEndian.PutUint32(branch[16:], 16)
	binary.LittleEndian.PutUint32(branch[20:], 1)
	binary.LittleEndian.PutUint64(branch[24:], page)
	overwrite(t, path, int64(page)*size, branch)
}

// TestPagesThatPointAtEachOther: neither the agent nor the board's memory ends with them.
func TestPagesThatPointAtEachOther(t *testing.T) {
	c, _ := made(t)
	if d, err := subprocess().Inspect(t.Context(), c.Dir); err != nil || d.State != bootstrap.DiskMember ||
		len(d.Members) != 1 {
		t.Fatalf("whole: %+v, %v", d, err)
	}
	db := DatabasePath(c.Dir)
	whole, err := os.ReadFile(db)
	if err != nil {
		t.Fatal(err)
	}
	endless(t, db, "key")
	ch := spawn(t, restarted(c))
	if e := ended(t, ch); e.Fault() != bootstrap.FaultDamaged ||
		!strings.Contains(e.LastWords, memlimit.RunawayMessage) {
		t.Errorf("a start with endless keys ended as %v, cause %v", e, e.Fault())
	}
	if err := os.WriteFile(db, whole, 0o600); err != nil {
		t.Fatal(err)
	}
	endless(t, db, "")
	d, err := subprocess().Inspect(t.Context(), c.Dir)
	if err != nil || d.State != bootstrap.DiskDamaged || d.MemberID == "" ||
		!strings.Contains(d.Why, memlimit.RunawayMessage) {
		t.Errorf("an endless top: %+v, %v", d, err)
	}
	if n, err := subprocess().Readdress(t.Context(), c.Dir, map[string]string{"1": c.PeerURL}); err == nil {
		t.Errorf("readdressed %d", n)
	}
}

// TestReadingIsGivenUp: a disk that hangs must not hold the agent.
func TestReadingIsGivenUp(t *testing.T) {
	c, _ := made(t)
	late := errors.New("took too long")
	ctx, cancel := context.WithTimeoutCause(t.Context(), time.Nanosecond, late)
	defer cancel()
	if d, err := subprocess().Inspect(ctx, c.Dir); !errors.Is(err, late) || d.State != bootstrap.DiskUnknown {
		t.Errorf("%+v, %v; want no word on the data", d, err)
	}
	// What cannot be started tells nothing of the data either.
	gone := Subprocess{Argv: []string{filepath.Join(t.TempDir(), "none")}, Log: zerolog.Nop()}
	if d, err := gone.Inspect(t.Context(), c.Dir); err == nil || d.State != bootstrap.DiskUnknown {
		t.Errorf("%+v, %v; want no word on the data", d, err)
	}
	for _, script := range []string{"exit 1", "exit 0"} {
		silent := Subprocess{Argv: []string{"sh", "-c", script}, Log: zerolog.Nop()}
		if d, err := silent.Inspect(t.Context(), c.Dir); err == nil || d.State != bootstrap.DiskUnknown {
			t.Errorf("%s: %+v, %v; want no word on the data", script, d, err)
		}
	}
}

// TestPanicOfTheReader: nonsense in a page is damage, a board without memory is not.
func TestPanicOfTheReader(t *testing.T) {
	c, _ := made(t)
	for words, want := range map[string]bootstrap.DiskState{
		"panic: runtime error: index out of range [7] with length 3": bootstrap.DiskDamaged,
		"fatal error: runtime: out of memory":                        bootstrap.DiskUnknown,
	} {
		reader := Subprocess{Argv: []string{"sh", "-c", "echo '" + words + "' >&2; exit 2"}, Log: zerolog.Nop()}
		if d, err := reader.Inspect(t.Context(), c.Dir); d.State != want ||
			(err != nil) != (want == bootstrap.DiskUnknown) {
			t.Errorf("%s: %+v, %v; want %v", words, d, err, want)
		}
	}
}

// TestSubprocessChangesAddresses: it does what Readdress does.
func TestSubprocessChangesAddresses(t *testing.T) {
	c, _ := made(t)
	before, err := subprocess().Inspect(t.Context(), c.Dir)
	if err != nil {
		t.Fatal(err)
	}
	const moved = "https://10.1.2.3:2380"
	n, err := subprocess().Readdress(t.Context(), c.Dir, map[string]string{before.MemberID: moved})
	after, failed := subprocess().Inspect(t.Context(), c.Dir)
	if err != nil || failed != nil || n != 1 || fmt.Sprint(after.Members[0].PeerURLs) != "["+moved+"]" {
		t.Errorf("changed %d (%v): %+v (%v)", n, err, after.Members, failed)
	}
}

// TestDamageOfADatabaseThatGoes: its reader calls it damaged, and its size cannot be read any more.
func TestDamageOfADatabaseThatGoes(t *testing.T) {
	c, _ := made(t)
	snap := filepath.Dir(DatabasePath(c.Dir))
	loop := "rm -r " + snap + " && ln -s " + snap + " " + snap
	gone := Subprocess{Argv: []string{"sh", "-c", loop + " && echo 'panic: runtime error: index out of range' >&2; exit 2"},
		Log: zerolog.Nop()}
	if d, err := gone.Inspect(t.Context(), c.Dir); err == nil || d.State != bootstrap.DiskUnknown {
		t.Errorf("%+v, %v; want no word on the data", d, err)
	}
}
