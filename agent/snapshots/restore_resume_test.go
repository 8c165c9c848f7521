package snapshots

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/internal/wholefile"
)

// stoppedRestore stores the plan of a restore, and stops it before its first write.
func (b *busyCluster) stoppedRestore(request control.Restoring) Unfinished {
	ctx, stop := context.WithCancel(b.t.Context())
	dir := b.t.TempDir()
	rest := Unfinished{Note: filepath.Join(dir, "note"), Plan: filepath.Join(dir, "plan"),
		Saved: func(control.Snapshot, string) { stop() }}
	if _, err := b.store.Restore(ctx, b.to, RestoreJob{Request: request, Unfinished: rest}); err == nil {
		b.t.Fatal("the restore did not stop")
	}
	return rest
}

func TestResume(t *testing.T) {
	b := newBusyCluster(t)
	rest := b.stoppedRestore(control.Restoring{From: b.snapshot})
	plan, err := os.ReadFile(rest.Plan)
	if err != nil {
		t.Fatal(err)
	}
	if err := b.store.remove(b.snapshot); err != nil {
		t.Fatal(err)
	}
	b.clientWrites(true)
	before := b.keys()
	resume := func(check bool, returned, left int) {
		t.Helper()
		done, err := b.store.Resume(t.Context(), b.to, rest, check)
		if err != nil || done.Returned != returned || done.Left != left || done.Saved == "" {
			t.Fatalf("%+v, %v; want %d keys back and %d left", done, err, returned, left)
		}
	}
	resume(true, 302, 0)
	b.mustHold("checked", before)

	resume(false, 302, 4)
	want := maps.Clone(b.old)
	for _, key := range clientKeys {
		want[key] = before[key]
	}
	b.mustHold("resumed", want)

	// A key that was restored and then deleted stays deleted.
	b.do(clientv3.OpDelete("k0001"))
	resume(false, 0, 0)
	delete(want, "k0001")
	b.mustHold("resumed again", want)

	// After a power cut the plan may have forgotten writes. No client has changed those keys.
	b.do(clientv3.OpPut("k0001", "old"))
	if err := os.WriteFile(rest.Plan, plan, 0o600); err != nil {
		t.Fatal(err)
	}
	resume(false, 302, 4)
}

func TestResume_DamagedPlan(t *testing.T) {
	b := newBusyCluster(t)
	rest, before := b.stoppedRestore(control.Restoring{From: b.snapshot}), b.keys()
	plan, err := os.ReadFile(rest.Plan)
	if err != nil {
		t.Fatal(err)
	}
	plan[len(plan)/2] ^= 1
	if err := os.WriteFile(rest.Plan, plan, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := b.store.Resume(t.Context(), b.to, rest, false); err == nil || wholefile.Exists(rest.Note) {
		t.Errorf("%v; want an error, and no further offer to resume", err)
	}
	b.mustHold("refused", before)
}

// TestResume_Leases: a snapshot's lease comes back with its time, and one of a history that has ended stays so.
func TestResume_Leases(t *testing.T) {
	b := &busyCluster{t: t, store: NewStore(filepath.Join(t.TempDir(), "snapshots"))}
	b.to, b.c = cluster(t)
	lease, err := b.c.Grant(t.Context(), 600)
	if err != nil {
		t.Fatal(err)
	}
	revision := b.do(clientv3.OpPut("k0001", "old", clientv3.WithLease(lease.ID)), clientv3.OpPut("k0002", "old"))
	taken, err := b.store.Take(t.Context(), b.to)
	if err != nil {
		t.Fatal(err)
	}
	b.do(clientv3.OpDelete("k", clientv3.WithPrefix()))
	history := b.stoppedRestore(control.Restoring{Revision: revision})
	snapshotsHistory := b.stoppedRestore(control.Restoring{From: taken.Name, Revision: revision})
	snapshot := b.stoppedRestore(control.Restoring{From: taken.Name})
	if _, err := b.c.Revoke(t.Context(), lease.ID); err != nil {
		t.Fatal(err)
	}
	for _, rest := range []Unfinished{history, snapshotsHistory} {
		if done, err := b.store.Resume(t.Context(), b.to, rest, false); err != nil || done.Expired != 1 || done.Returned != 1 {
			t.Errorf("from a history: %+v, %v", done, err)
		}
		b.mustHold("from a history", map[string]string{"k0002": "old"})
	}
	if _, err := b.store.Resume(t.Context(), b.to, snapshot, false); err != nil {
		t.Fatal(err)
	}
	if got, err := b.c.TimeToLive(t.Context(), lease.ID, clientv3.WithAttachedKeys()); err != nil ||
		got.GrantedTTL != 600 || len(got.Keys) != 1 {
		t.Errorf("from the snapshot: %+v, %v", got, err)
	}
}
