package etcd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// saved takes a snapshot into a new file, reads it, and makes sure that reading has not changed it.
func saved(t *testing.T, c *Client) (path string, s Snapshot) {
	t.Helper()
	var data bytes.Buffer
	revision, err := c.SaveSnapshot(soon(t), &data)
	if err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(t.TempDir(), "snapshot.db")
	if err := os.WriteFile(path, data.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err = subprocess().ReadSnapshot(soon(t), path)
	if err != nil || s.Revision < revision || s.Size != int64(data.Len()) {
		t.Fatalf("%+v of %d bytes, %v; want revision %d at least", s, data.Len(), err, revision)
	}
	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(after, data.Bytes()) {
		t.Fatalf("reading the snapshot changed it: %v", err)
	}
	return path, s
}

// TestSnapshotHashIsTheMembers: what was computed from the file is what the member says of itself, whatever was
// written, deleted and compacted before.
func TestSnapshotHashIsTheMembers(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	check := func(what string) {
		t.Helper()
		_, s := saved(t, c)
		h, err := c.HashAt(soon(t), cs[0].ClientURL, s.Revision)
		if err != nil || h != (Hash{Sum: s.Hash, Compacted: s.Compacted, Revision: s.Revision}) {
			t.Fatalf("%s: the member says %+v, %v; the file %+v", what, h, err, s)
		}
	}
	check("nobody wrote")
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range 12 {
		for range 30 {
			change(t, c.c, rng)
		}
		check(fmt.Sprintf("round %d, written", round))
		if round%3 != 0 {
			continue
		}
		now, err := c.Revision(soon(t))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.c.Compact(soon(t), now-int64(rng.IntN(20)), clientv3.WithCompactPhysical()); err != nil {
			t.Fatal(err)
		}
		check(fmt.Sprintf("round %d, compacted", round))
	}
	if _, err := c.c.Delete(soon(t), "", clientv3.WithPrefix()); err != nil {
		t.Fatal(err)
	}
	check("all deleted")
	now, err := c.Revision(soon(t))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.c.Compact(soon(t), now, clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}
	// Of the very revision of a compaction members keep the hash from before it, which no snapshot can have.
	_, s := saved(t, c)
	if h, err := c.HashAt(soon(t), cs[0].ClientURL, s.Revision); err != nil || s.Revision != now || h.Compacted == now {
		t.Errorf("right after the compaction: the member says %+v, %v; the file %+v", h, err, s)
	}
	if _, err := c.c.Put(soon(t), "key", "again"); err != nil {
		t.Fatal(err)
	}
	check("written again")
	if _, err := c.HashAt(soon(t), cs[0].ClientURL, now+2); !errors.Is(err, ErrNotThere) {
		t.Errorf("hash of a revision to come: %v, want ErrNotThere", err)
	}
}

// TestRehearse restores a snapshot and starts a server from it, with certificates and with users.
func TestRehearse(t *testing.T) {
	files := certificates(t)
	cs := members(t, 1, files)
	spawnAll(t, cs)
	c := dial(t, cs[0])
	rng := rand.New(rand.NewPCG(3, 4))
	for range 50 {
		change(t, c.c, rng)
	}
	path, _ := saved(t, c)
	r := Rehearsal{Snapshot: path, Scratch: filepath.Join(t.TempDir(), "scratch"),
		Server: Config{CA: files.CA, Cert: files.Cert, Key: files.Key}}
	took, err := subprocess().Rehearse(soon(t), r)
	if err != nil || took <= 0 {
		t.Errorf("%v, %v", took, err)
	}
	if _, err := subprocess().Rehearse(soon(t), r); err == nil {
		t.Error("it restored over what was there")
	}
	r.Scratch = filepath.Join(t.TempDir(), "scratch")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := subprocess().Rehearse(ctx, r); !errors.Is(err, context.Canceled) {
		t.Errorf("called off: %v", err)
	}
}

// change puts or deletes one key of a few, or several in one transaction.
func change(t *testing.T, c *clientv3.Client, rng *rand.Rand) {
	t.Helper()
	key := func() string { return fmt.Sprintf("key%d", rng.IntN(9)) }
	var err error
	switch rng.IntN(4) {
	case 0:
		_, err = c.Delete(soon(t), key())
	case 1:
		a, b := key(), key()+"b"
		_, err = c.Txn(soon(t)).Then(clientv3.OpPut(a, "x"), clientv3.OpPut(b, "y"), clientv3.OpDelete(b+"z")).Commit()
	default:
		_, err = c.Put(soon(t), key(), fmt.Sprint(rng.Uint64()))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestSnapshotUnsound refuses files that are no whole snapshot, and says so; what the disk does not give is no damage.
func TestSnapshotUnsound(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	for i := range 50 {
		if _, err := c.c.Put(soon(t), fmt.Sprintf("key%d", i), "value"); err != nil {
			t.Fatal(err)
		}
	}
	path, _ := saved(t, c)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	database := whole[:len(whole)-sha256.Size]
	// sealed is what somebody made who also made the checksum.
	sealed := func(data []byte) []byte {
		sum := sha256.Sum256(data)
		return append(bytes.Clone(data), sum[:]...)
	}
	flipped := func(at int) []byte {
		b := bytes.Clone(whole)
		b[at] ^= 4
		return b
	}
	zeroed := func(from, to int) []byte {
		b := bytes.Clone(database)
		clear(b[from:to])
		return sealed(b)
	}
	for what, data := range map[string][]byte{
		"nothing": {}, "text": []byte("not a snapshot at all"), "a copied database": database,
		"cut short": whole[:len(whole)/2], "a bit of the database": flipped(len(database) / 2),
		"a bit of the checksum": flipped(len(whole) - 1), "nothing, with its checksum": sealed(nil),
		"pages without content": zeroed(2*4096, len(database)), "no head": zeroed(0, 2*4096),
		"cut short and sealed again": sealed(database[:2*4096]),
	} {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if s, err := subprocess().ReadSnapshot(soon(t), path); !errors.Is(err, ErrUnsound) {
			t.Errorf("%s: %+v, %v; want ErrUnsound", what, s, err)
		}
	}
	if _, err := subprocess().ReadSnapshot(soon(t), path+"-gone"); err == nil || errors.Is(err, ErrUnsound) {
		t.Errorf("a file that is not there: %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := subprocess().ReadSnapshot(ctx, path); !errors.Is(err, context.Canceled) || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("called off: %v", err)
	}
}
