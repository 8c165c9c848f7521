package snapshots

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// keys makes keys out of words like "a=1"; "!" is an error.
func keys(text string) iter.Seq2[etcd.Key, error] {
	return func(yield func(etcd.Key, error) bool) {
		for word := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(word, "=")
			if word == "!" {
				yield(etcd.Key{}, errors.New("broken"))
				return
			}
			if !yield(etcd.Key{Name: []byte(name), Value: []byte(value)}, nil) {
				return
			}
		}
	}
}

func TestDifferences(t *testing.T) {
	for _, c := range []struct{ old, now, want string }{
		{"", "", ""},
		{"a=1 b=2", "a=1 b=2", ""},
		{"a=1 b=2", "", "a:1/- b:2/-"},
		{"", "a=1 b=2", "a:-/1 b:-/2"},
		{"a=1 c=3", "b=2 c=4 d=5", "a:1/- b:-/2 c:3/4 d:-/5"},
		{"b=1", "a=1 b=1 c=1", "a:-/1 c:-/1"},
		{"a= b=1", "a=1 b=", "a:/1 b:1/"},
		{"a=1 !", "a=2 b=2", "a:1/2 broken"},
		{"a=1 b=2", "!", "broken"},
	} {
		var got []string
		value := func(k *etcd.Key) string {
			if k == nil {
				return "-"
			}
			return string(k.Value)
		}
		for d, err := range differences(keys(c.old), keys(c.now)) {
			switch {
			case err != nil:
				got = append(got, err.Error())
			case d.old != nil:
				got = append(got, fmt.Sprintf("%s:%s/%s", d.old.Name, value(d.old), value(d.now)))
			default:
				got = append(got, fmt.Sprintf("%s:%s/%s", d.now.Name, value(d.old), value(d.now)))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%q and %q: %q, want %q", c.old, c.now, got, c.want)
		}
	}
}

// contents are all keys with their values.
func contents(t *testing.T, c *clientv3.Client) string {
	t.Helper()
	r, err := c.Get(t.Context(), "", clientv3.WithPrefix())
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, kv := range r.Kvs {
		all = append(all, fmt.Sprintf("%s=%s", kv.Key, kv.Value))
	}
	return strings.Join(all, " ")
}

// TestRestore: the keys become those of the snapshot, or only those that are gone come back; a lease comes back with
// its keys, and the snapshot from before undoes it all.
func TestRestore(t *testing.T) {
	to, c := cluster(t)
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	lease, err := c.Grant(t.Context(), 600)
	if err != nil {
		t.Fatal(err)
	}
	do := func(ops ...clientv3.Op) {
		t.Helper()
		for _, op := range ops {
			if _, err := c.Do(t.Context(), op); err != nil {
				t.Fatal(err)
			}
		}
	}
	do(clientv3.OpPut("app/gone", "1"), clientv3.OpPut("app/same", "2"), clientv3.OpPut("changed", "3"),
		clientv3.OpPut("leased", "4", clientv3.WithLease(lease.ID)))
	taken, err := store.Take(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	do(clientv3.OpDelete("app/gone"), clientv3.OpPut("changed", "new"), clientv3.OpPut("later", "5"))
	if _, err := c.Revoke(t.Context(), lease.ID); err != nil {
		t.Fatal(err)
	}
	const after = "app/same=2 changed=new later=5"
	restore := func(how control.Restoring) (done control.Restored, told []string) {
		t.Helper()
		done, err := store.Restore(t.Context(), to, RestoreJob{Request: how, Tell: func(d control.Difference) error {
			told = append(told, string(d.Key))
			return nil
		}})
		if err != nil {
			t.Fatal(err)
		}
		return done, told
	}
	done, told := restore(control.Restoring{From: taken.Name, Check: true})
	if done != (control.Restored{Returned: 2, Changed: 1, Removed: 1, Revision: 9}) ||
		contents(t, c) != after || !slices.Equal(told, []string{"app/gone", "changed", "later", "leased"}) {
		t.Errorf("only asked: %+v, %q; the cluster has %s", done, told, contents(t, c))
	}
	if done, _ := restore(control.Restoring{From: taken.Name, Prefix: "app/", Missing: true}); done.Returned != 1 ||
		done.Saved == "" || contents(t, c) != "app/gone=1 "+after {
		t.Errorf("missing keys: %+v; the cluster has %s", done, contents(t, c))
	}
	done, _ = restore(control.Restoring{From: taken.Name})
	if done.Left != 0 || contents(t, c) != "app/gone=1 app/same=2 changed=3 leased=4" {
		t.Errorf("all: %+v; the cluster has %s", done, contents(t, c))
	}
	if left, err := c.TimeToLive(t.Context(), lease.ID, clientv3.WithAttachedKeys()); err != nil || left.TTL < 500 ||
		len(left.Keys) != 1 {
		t.Errorf("the lease: %+v, %v", left, err)
	}
	if restore(control.Restoring{From: done.Undo}); contents(t, c) != "app/gone=1 "+after {
		t.Errorf("undone: %s", contents(t, c))
	}
	if files, err := filepath.Glob(filepath.Join(store.dir, "*"+part)); err != nil || len(files) > 0 {
		t.Errorf("left behind: %v, %v", files, err)
	}
}

// TestRestore_ManyKeys takes several pages and transactions. A client that writes meanwhile keeps its values.
func TestRestore_ManyKeys(t *testing.T) {
	to, c := cluster(t)
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	const n = 700
	put(t, c, n)
	big := strings.Repeat("x", 900_000)
	for _, name := range []string{"big1", "big2"} {
		if _, err := c.Put(t.Context(), name, big); err != nil {
			t.Fatal(err)
		}
	}
	before := contents(t, c)
	taken, err := store.Take(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Delete(t.Context(), "", clientv3.WithPrefix()); err != nil {
		t.Fatal(err)
	}
	seen := 0
	done, err := store.Restore(t.Context(), to, RestoreJob{Request: control.Restoring{From: taken.Name},
		Tell: func(d control.Difference) error {
			if seen++; seen > 1 {
				return nil
			}
			// The client is quicker with the first key.
			_, err := c.Put(context.Background(), string(d.Key), "newer")
			return err
		}})
	if err != nil || done.Returned != n+2 || done.Left != 1 {
		t.Fatalf("%+v, %v", done, err)
	}
	if got := contents(t, c); got != strings.Replace(before, "big1="+big, "big1=newer", 1) {
		t.Errorf("the cluster has %d bytes of keys, want %d", len(got), len(before))
	}
}

// TestRestore_FromAStoppedMember: archived data is read with all that its log has, and is not changed.
func TestRestore_FromAStoppedMember(t *testing.T) {
	to, c := cluster(t)
	put(t, c, 1)
	_, old, dir, kill := member(t)
	put(t, old, 3)
	kill()
	before := files(t, dir)
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	done, err := store.Restore(t.Context(), to, RestoreJob{Request: control.Restoring{From: "0001-removed", Missing: true},
		Data: dir})
	if err != nil || done.Returned != 2 || contents(t, c) != "key0=value key1=value key2=value" {
		t.Errorf("%+v, %v; the cluster has %s", done, err, contents(t, c))
	}
	if after := files(t, dir); !slices.Equal(before, after) {
		t.Errorf("the old data was changed: %q, before %q", after, before)
	}
}

// Data that ends before a revision has deleted nothing after it. It only lacks the keys that came later.
func TestRestore_AfterTheEndOfTheOldData(t *testing.T) {
	to, c := cluster(t)
	store := NewStore(filepath.Join(t.TempDir(), "snapshots"))
	put(t, c, 1)
	taken, err := store.Take(t.Context(), to)
	if err != nil {
		t.Fatal(err)
	}
	_, old, dir, kill := member(t)
	put(t, old, 1)
	kill()
	later, err := c.Put(t.Context(), "later", "value")
	if err != nil {
		t.Fatal(err)
	}
	after := later.Header.Revision
	for _, r := range []RestoreJob{{Request: control.Restoring{From: taken.Name, After: after}},
		{Request: control.Restoring{From: "0001-removed", After: after}, Data: dir}} {
		r.Request.Check = true
		if done, err := store.Restore(t.Context(), to, r); err != nil || done.Removed != 0 {
			t.Errorf("from %s: %+v, %v", r.Request.From, done, err)
		}
	}
}

// A snapshot whose record is damaged has no known revision. That must not read as one that ends early.
func TestRestore_AfterNeedsTheSnapshotsRevision(t *testing.T) {
	b := smallCluster(t)
	after := b.fill("a/", 1, 8, 1)
	b.fill("b/", 1, 8, 1)
	r := RestoreJob{Request: control.Restoring{From: b.take(), After: after}}
	b.drop("b/")
	if err := os.WriteFile(filepath.Join(b.store.dir, r.Request.From+fact), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if done, err := b.store.Restore(t.Context(), b.to, r); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("%+v, %v; want an error about the record", done, err)
	}
}

// files are the names, sizes and times of all files below a directory.
func files(t *testing.T, dir string) (all []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		info, err := e.Info()
		if err == nil {
			all = append(all, fmt.Sprint(path, info.Size(), info.ModTime()))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestImport takes a snapshot file of another cluster, and refuses any other file.
func TestImport(t *testing.T) {
	from, c := cluster(t)
	put(t, c, 3)
	dir := t.TempDir()
	store, path := NewStore(filepath.Join(dir, "snapshots")), filepath.Join(dir, "a.db")
	if _, err := Take(t.Context(), from, path); err != nil {
		t.Fatal(err)
	}
	if _, err := pack(path, path+".gz", quickly); err != nil {
		t.Fatal(err)
	}
	for i, path := range []string{path, path + ".gz"} {
		f, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		s, err := store.Import(t.Context(), f, from.Reader)
		f.Close()
		if want := fmt.Sprintf("%04d-4", i+1); err != nil || s.Name != want || s.Cluster != "" || s.Verified() {
			t.Errorf("%s: %+v, %v; want %s", path, s, err, want)
		}
		if _, err := store.Verify(t.Context(), s.Name, from.Reader); err != nil {
			t.Error(err)
		}
	}
	if _, err := store.Import(t.Context(), strings.NewReader("hello"), from.Reader); !errors.Is(err, etcd.ErrUnsound) {
		t.Errorf("some text: %v, want ErrUnsound", err)
	}
	if files, err := os.ReadDir(store.dir); err != nil || len(files) != 6 {
		t.Errorf("the store has %v, %v", files, err)
	}
}
