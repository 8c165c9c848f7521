package etcd

import (
	"path/filepath"
	"testing"
)

// TestLooseDatabase: a file of 8 MiB with one key takes writes under a quota of 4 MiB, whichever way it comes back.
func TestLooseDatabase(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	c := dial(t, cs...)
	revision := garbage(t, c)
	_, full := saved(t, c)
	if Loose(full.Size, full.InUse) || full.InUse < garbageBytes {
		t.Errorf("with its history: %+v", full)
	}
	mustCompact(t, c, revision)
	if err := c.Recount(soon(t)); err != nil {
		t.Fatal(err)
	}
	path, s := saved(t, c)
	if inUse, err := SizeInUse(cs[0].Dir); err != nil || max(inUse, s.InUse) > 1<<20 || !Loose(s.Size, s.InUse) {
		t.Fatalf("%d bytes are in use beside the server, and the snapshot is %+v: %v", inUse, s, err)
	}
	if err := children[0].Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	mustWork := func(t *testing.T, member Config) {
		member = restarted(member)
		member.QuotaBytes = garbageBytes / 2
		spawnAll(t, []Config{member})
		c := dial(t, member)
		if _, err := c.c.Put(soon(t), "new", "1"); err != nil {
			t.Error(err)
		}
		if got, err := c.c.Get(soon(t), "kept"); err != nil || len(got.Kvs) != 1 {
			t.Errorf("%v, %v", got, err)
		}
	}
	for name, r := range map[string]Remaking{"snapshot": {Snapshot: path}, "member": {From: cs[0].Dir}} {
		t.Run(name, func(t *testing.T) {
			r.Generation, r.Server = 2, members(t, 1, TLSFiles{})[0]
			if _, err := subprocess().Remake(soon(t), r); err != nil {
				t.Fatal(err)
			}
			mustWork(t, r.Server)
		})
	}
	t.Run("rehearsal", func(t *testing.T) {
		if _, err := subprocess().Rehearse(soon(t), Rehearsal{Snapshot: path, Scratch: filepath.Join(t.TempDir(), "scratch"),
			Server: Config{QuotaBytes: garbageBytes / 2}}); err != nil {
			t.Error(err)
		}
	})
	t.Run("defragmented offline", func(t *testing.T) {
		if err := subprocess().Defragment(soon(t), cs[0].Dir); err != nil {
			t.Fatal(err)
		}
		mustWork(t, cs[0])
	})
}
