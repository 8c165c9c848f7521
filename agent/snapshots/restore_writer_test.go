package snapshots

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// busyCluster holds several pages of keys with the value "old", a snapshot of them, and changes made after it.
type busyCluster struct {
	t        *testing.T
	to       Source
	c        *clientv3.Client
	store    *Store
	snapshot string
	old      map[string]string // what the snapshot has
}

func newBusyCluster(t *testing.T) *busyCluster {
	b := &busyCluster{t: t, store: NewStore(filepath.Join(t.TempDir(), "snapshots"))}
	b.to, b.c = cluster(t)
	b.putRange(0, 5001, "old")
	taken, err := b.store.Take(t.Context(), b.to)
	if err != nil {
		t.Fatal(err)
	}
	b.snapshot, b.old = taken.Name, b.keys()
	// More than one transaction is due before the second page, and more changes follow on the last one.
	b.do(clientv3.OpDelete("k0000", clientv3.WithRange("k0300")), clientv3.OpDelete("k4900", clientv3.WithRange("k4902")))
	b.putRange(4800, 4803, "changed")
	b.putRange(6000, 6002, "added")
	return b
}

func (b *busyCluster) do(ops ...clientv3.Op) (revision int64) {
	b.t.Helper()
	r, err := b.c.Txn(b.t.Context()).Then(ops...).Commit()
	if err != nil {
		b.t.Fatal(err)
	}
	return r.Header.GetRevision()
}

func (b *busyCluster) putRange(from, to int, value string) {
	var puts []clientv3.Op
	for i := from; i < to; i++ {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("k%04d", i), value))
	}
	for chunk := range slices.Chunk(puts, 128) {
		b.do(chunk...)
	}
}

func (b *busyCluster) keys() map[string]string {
	b.t.Helper()
	r, err := b.c.Get(b.t.Context(), "", clientv3.WithPrefix())
	if err != nil {
		b.t.Fatal(err)
	}
	all := map[string]string{}
	for _, kv := range r.Kvs {
		all[string(kv.Key)] = string(kv.Value)
	}
	return all
}

// clientKeys are written or deleted by clientWrites, in order.
var clientKeys = []string{"k4700", "k4701", "k4800", "k4801", "k4900", "k6000", "k7000"}

// clientWrites touches one key of each kind on the last page, and optionally compacts all history before that.
func (b *busyCluster) clientWrites(compact bool) {
	revision := b.do(
		clientv3.OpPut("k4700", "client"), clientv3.OpDelete("k4701"), // the same in snapshot and cluster
		clientv3.OpPut("k4800", "client"), clientv3.OpDelete("k4801"), // to be set back
		clientv3.OpPut("k4900", "client"), // to be brought back
		clientv3.OpPut("k6000", "client"), // to be removed
		clientv3.OpPut("k7000", "client")) // in neither
	if compact {
		if _, err := b.c.Compact(b.t.Context(), revision); err != nil {
			b.t.Fatal(err)
		}
	}
}

func (b *busyCluster) mustHold(what string, want map[string]string) {
	b.t.Helper()
	got := b.keys()
	for i := range 7001 {
		if key := fmt.Sprintf("k%04d", i); got[key] != want[key] {
			b.t.Errorf("%s: %s is %q, want %q", what, key, got[key], want[key])
		}
	}
}

// TestRestore_UnderAWriter: whenever a client writes, its write either stands and is reported, or is in the undo
// snapshot.
func TestRestore_UnderAWriter(t *testing.T) {
	for _, c := range []struct {
		name             string
		at               string // the client writes when this key is compared; "": between check and restore
		missing, compact bool
		returned         []string // deleted by the client, and brought back because a compaction hid when
		left             []string
	}{
		{name: "after the check", left: clientKeys},
		{name: "between two pages", at: "k0299", left: clientKeys},
		{name: "between comparison and transaction", at: "k6001", left: clientKeys},
		{name: "only missing keys", at: "k0299", missing: true, left: []string{"k4701", "k4801", "k4900"}},
		{name: "compaction during the comparison", at: "k0299", compact: true, returned: []string{"k4701", "k4801"},
			left: []string{"k4700", "k4800", "k4900", "k6000", "k7000"}},
		{name: "compaction after the comparison", at: "k6001", compact: true, left: clientKeys},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			b := newBusyCluster(t)
			request := control.Restoring{From: b.snapshot, Missing: c.missing, TellLeft: true}
			var before map[string]string
			write := func() { b.clientWrites(c.compact); before = b.keys() }
			if c.at == "" {
				check, err := b.store.Restore(t.Context(), b.to,
					RestoreJob{Request: control.Restoring{From: b.snapshot, Check: true}})
				if err != nil {
					t.Fatal(err)
				}
				request.Since = check.Revision
				write()
			}
			var left []string
			done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: request,
				Tell: func(d control.Difference) error {
					if d.Left {
						left = append(left, string(d.Key))
					} else if string(d.Key) == c.at {
						write()
					}
					return nil
				}})
			if err != nil {
				t.Fatal(err)
			}
			want := maps.Clone(b.old)
			if c.missing {
				maps.Copy(want, before)
			}
			for _, key := range c.left {
				want[key] = before[key]
			}
			b.mustHold("restored", want)
			if !slices.Equal(left, c.left) {
				t.Errorf("reported as left alone: %q, want %q", left, c.left)
			}
			if len(c.returned) > 0 {
				if _, err := b.store.Restore(t.Context(), b.to,
					RestoreJob{Request: control.Restoring{From: done.Saved}}); err != nil {
					t.Fatal(err)
				}
				b.mustHold("undone", before)
			}
		})
	}
}

// TestRestore_WriteAfterTheUndoSnapshot: the undo snapshot cannot have such a write, so the write must stand. A failed
// snapshot stops the restore before its first change.
func TestRestore_WriteAfterTheUndoSnapshot(t *testing.T) {
	b, past := newBusyCluster(t), &busyCluster{t: t}
	past.to, past.c = cluster(t)
	past.putRange(0, 5001, "old")
	dial := func(s Source) *etcd.Client {
		c, err := s.dial(s.Endpoints)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		return c
	}
	before, noRoom := b.keys(), errors.New("no room")
	x := &restorer{old: dial(past.to), now: dial(b.to), dir: t.TempDir(), done: &control.Restored{Revision: b.do()},
		saveUndo: func() error { return noRoom }}
	if err := x.run(t.Context()); !errors.Is(err, noRoom) {
		t.Fatalf("without an undo snapshot: %v", err)
	}
	b.mustHold("without an undo snapshot", before)

	x.saveUndo = func() error {
		b.mustHold("at the undo snapshot", before)
		b.clientWrites(true)
		before = b.keys()
		return nil
	}
	if err := x.run(t.Context()); err != nil || x.done.Left != 4 {
		t.Fatalf("%+v, %v; want 4 refused writes", x.done, err)
	}
	for _, key := range clientKeys {
		b.old[key] = before[key]
	}
	b.mustHold("restored", b.old)
}
