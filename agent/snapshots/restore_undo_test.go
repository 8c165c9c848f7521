package snapshots

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
)

func TestRestore_LeavesKeysToTheirLeases(t *testing.T) {
	b := smallCluster(t)
	grant := func() clientv3.OpOption {
		lease, err := b.c.Grant(t.Context(), 3600)
		if err != nil {
			t.Fatal(err)
		}
		return clientv3.WithLease(lease.ID)
	}
	former, present, put := grant(), grant(), clientv3.OpPut
	revision := b.do(put("leader", "old", former), put("plain", "old"), put("same", "old", present))
	for _, request := range []control.Restoring{{From: b.take()}, {Revision: revision}} {
		b.do(put("leader", "new", present), put("lock", "new", present), put("plain", "new", present),
			put("same", "new", present))
		var held []string
		done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: request, Tell: func(d control.Difference) error {
			if d.Held {
				held = append(held, string(d.Key))
			}
			return nil
		}})
		if got := contents(t, b.c); err != nil || got != "leader=new lock=new plain=new same=old" || done.Held != 3 ||
			done.Changed != 1 || !slices.Equal(held, []string{"leader", "lock", "plain"}) {
			t.Errorf("%+v: %+v, %v; listed %q; the cluster has %s", request, done, err, held, got)
		}
	}
}

func TestUndo_TakesBackOnlyItsRestore(t *testing.T) {
	b, put := smallCluster(t), clientv3.OpPut
	b.do(put("changed", "old"), put("gone", ""), put("other", "old"), put("rewritten", "old"))
	name := b.take()
	b.do(put("added", "new"), put("changed", "new"), clientv3.OpDelete("gone"), put("rewritten", "new"))
	done, err := b.store.Resume(t.Context(), b.to, b.stoppedRestore(control.Restoring{From: name}), false)
	if err != nil {
		t.Fatal(err)
	}
	b.do(put("later", "client"), clientv3.OpDelete("other"), put("rewritten", "client"))
	undo := RestoreJob{Request: control.Restoring{From: done.Undo}}
	const want = "added=new changed=new later=client rewritten=client"
	if _, err := b.store.Restore(t.Context(), b.to, undo); err != nil || contents(t, b.c) != want {
		t.Errorf("%v; the cluster has %s", err, contents(t, b.c))
	}

	list := filepath.Join(b.store.dir, done.Saved+written)
	if err := os.Truncate(list, 10); err != nil {
		t.Fatal(err)
	}
	if _, err := b.store.Restore(t.Context(), b.to, undo); err == nil || contents(t, b.c) != want {
		t.Errorf("with a damaged list: %v; the cluster has %s", err, contents(t, b.c))
	}
	if err := b.store.Remove(t.Context(), done.Saved); err != nil || b.store.undoSource(done.Saved) != "" {
		t.Errorf("the list has outlasted its snapshot: %v", err)
	}
}

func TestUndo_OfAnOrdinarySnapshot(t *testing.T) {
	b := newBusyCluster(t)
	undo := RestoreJob{Request: control.Restoring{From: b.take() + control.UndoSuffix}}
	_, err := b.store.Restore(t.Context(), b.to, undo)
	if err == nil || !strings.Contains(err.Error(), "nothing to undo") || strings.Contains(err.Error(), "instead") {
		t.Errorf("got %v; want it to say that there is nothing to undo, and to advise no restore", err)
	}
}
