package etcd

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

// TestManifest: a snapshot with a manifest has the same keys, is about as large, and stays a sound file. The manifest
// does not get into a cluster that is made from it.
func TestManifest(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	if _, err := c.c.Put(soon(t), "key", "value"); err != nil {
		t.Fatal(err)
	}
	path, before := saved(t, c)
	if got, err := ReadManifest(path); got != nil || err != nil {
		t.Fatalf("etcd's own snapshot has the manifest %q, %v", got, err)
	}
	// The second one is larger than a pipe's buffer, as the manifest of a full register is.
	for _, manifest := range [][]byte{[]byte("first"), bytes.Repeat([]byte("x"), 150<<10)} {
		sealed, err := subprocess().SealSnapshot(soon(t), path, manifest)
		if err != nil {
			t.Fatal(err)
		}
		after, err := subprocess().ReadSnapshot(soon(t), path)
		if err != nil || after != sealed || after.Hash != before.Hash || after.Revision != before.Revision ||
			after.Size > before.Size+int64(len(manifest))+64<<10 {
			t.Fatalf("%+v, %v; before the manifest: %+v", after, err, before)
		}
		if got, err := ReadManifest(path); err != nil || !bytes.Equal(got, manifest) {
			t.Fatalf("read %d bytes, %v; want the %d that were written", len(got), err, len(manifest))
		}
	}
	next := members(t, 1, TLSFiles{})[0]
	if _, err := subprocess().Remake(soon(t), Remaking{Snapshot: path, Generation: 2, Server: next}); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadManifest(DatabasePath(next.Dir)); got != nil || err != nil {
		t.Errorf("the new cluster has a manifest of %d bytes, %v", len(got), err)
	}

	// A new checksum must not hide damage.
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 1
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := subprocess().SealSnapshot(soon(t), path, []byte("third")); err == nil ||
		!strings.Contains(err.Error(), "checksum does not match") {
		t.Errorf("a damaged file: %v", err)
	}
}

// TestRemakeAboveALaterGeneration: a fleet that has lost all cards counts its generations from 1 again. The revision
// rises all the same.
func TestRemakeAboveALaterGeneration(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	path, _ := saved(t, dial(t, cs[0]))
	third := members(t, 1, TLSFiles{})[0]
	if _, err := subprocess().Remake(soon(t), Remaking{Snapshot: path, Generation: 3, Server: third}); err != nil {
		t.Fatal(err)
	}
	spawnAll(t, []Config{restarted(third)})
	path, _ = saved(t, dial(t, third))
	revision, err := subprocess().Remake(soon(t), Remaking{Snapshot: path, Generation: 2, Least: 500,
		Server: members(t, 1, TLSFiles{})[0]})
	if err != nil || revision != 3*Leap+500 {
		t.Errorf("revision %d, %v; want %d", revision, err, int64(3*Leap+500))
	}
}
