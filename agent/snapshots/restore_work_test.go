package snapshots

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
)

// TestRestore_KeysOnly: the report tells a missing key from a present one without the values, which are still restored.
func TestRestore_KeysOnly(t *testing.T) {
	b := newBusyCluster(t)
	var kinds []string
	_, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: control.Restoring{From: b.snapshot, KeysOnly: true},
		Tell: func(d control.Difference) error {
			kinds = append(kinds, fmt.Sprint(d.Old != nil, d.Now != nil, len(d.Old)+len(d.Now)))
			return nil
		}})
	want := []string{"true false 0", "true true 0", "true false 0", "false true 0"}
	if kinds = slices.Compact(kinds); err != nil || !slices.Equal(kinds, want) {
		t.Errorf("told %q, %v; want %q", kinds, err, want)
	}
	b.mustHold("restored", b.old)
}

// TestRestore_ComparesAgainOnlyAfterAClientsWrite: one write is enough, also to a key that the restore does not touch.
func TestRestore_ComparesAgainOnlyAfterAClientsWrite(t *testing.T) {
	for name, writes := range map[string]bool{"quiet": false, "one write": true} {
		t.Run(name, func(t *testing.T) {
			b := newBusyCluster(t)
			now, err := b.to.dial(b.to.Endpoints)
			if err != nil {
				t.Fatal(err)
			}
			defer now.Close()
			old, err := b.to.dial(b.to.Endpoints)
			if err != nil {
				t.Fatal(err)
			}
			defer old.Close()
			taken, err := b.store.find(b.snapshot)
			if err != nil {
				t.Fatal(err)
			}
			var left, want []string
			x := &restorer{old: old, now: now, dir: t.TempDir(), done: &control.Restored{Revision: b.do()}}
			x.Request = control.Restoring{Revision: taken.Revision, TellLeft: true}
			x.Tell = func(d control.Difference) error {
				if d.Left {
					left = append(left, string(d.Key))
				}
				return nil
			}
			x.saveUndo = func() error {
				if !writes {
					_ = old.Close() // another comparison would fail
					return nil
				}
				b.do(clientv3.OpPut("k2000", "client"))
				b.old["k2000"], want = "client", []string{"k2000"}
				return nil
			}
			if err := x.run(t.Context()); err != nil || !slices.Equal(left, want) {
				t.Errorf("left alone: %q, %v; want %q", left, err, want)
			}
			b.mustHold("restored", b.old)
		})
	}
}

// TestBorrow: only a borrowed file is stored without compression, and it reads like any other.
func TestBorrow(t *testing.T) {
	from, c := cluster(t)
	put(t, c, 3)
	dir := t.TempDir()
	store, path := NewStore(filepath.Join(dir, "snapshots")), filepath.Join(dir, "a.db")
	if _, err := Take(t.Context(), from, path); err != nil {
		t.Fatal(err)
	}
	for _, borrowed := range []bool{false, true} {
		f, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		add := store.Import
		if borrowed {
			add = store.Borrow
		}
		s, err := add(t.Context(), f, from.Reader)
		if err != nil || s.Packed > s.Size != borrowed {
			t.Fatalf("borrowed %v: %+v, %v", borrowed, s, err)
		}
		if _, err := store.Verify(t.Context(), s.Name, from.Reader); err != nil {
			t.Error(err)
		}
		stays := func(after string, err error, want bool) {
			t.Helper()
			if list, _ := store.List(); err != nil || (len(list) > 0 && list[0].Name == s.Name) != want {
				t.Errorf("borrowed %v, after %s: %+v, %v", borrowed, after, list, err)
			}
		}
		stays("the end of an earlier loan of that name", store.GiveBack(t.Context(), control.Snapshot{Name: s.Name}), true)
		stays("a restart", store.Tidy(t.Context()), !borrowed)
	}
}
