package snapshots

import (
	"errors"
	"maps"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// TestRestore_FromHistory: several pages are restored under a writer, whose writes stand, and the undo snapshot takes
// the restore back. A compaction during the comparison changes nothing; one during the writes does no harm.
func TestRestore_FromHistory(t *testing.T) {
	b := newBusyCluster(t)
	taken, err := b.store.find(b.snapshot)
	if err != nil {
		t.Fatal(err)
	}
	var left []string
	restore := func(request control.Restoring, at string, do func()) (control.Restored, error) {
		return b.store.Restore(t.Context(), b.to, RestoreJob{Request: request, Tell: func(d control.Difference) error {
			if d.Left {
				left = append(left, string(d.Key))
			} else if string(d.Key) == at {
				do()
			}
			return nil
		}})
	}
	var before map[string]string
	done, err := restore(control.Restoring{Revision: taken.Revision, TellLeft: true}, "k0000", func() {
		b.clientWrites(false)
		before = b.keys()
	})
	if err != nil || done.Returned != 302 || done.Changed != 3 || done.Removed != 2 || !slices.Equal(left, clientKeys) {
		t.Fatalf("%+v, left alone %v, %v", done, left, err)
	}
	want := maps.Clone(b.old)
	for _, key := range clientKeys {
		want[key] = before[key]
	}
	b.mustHold("restored", want)
	restored := b.do(clientv3.OpGet("k"))

	if _, err := restore(control.Restoring{From: done.Saved}, "", nil); err != nil {
		t.Fatal(err)
	}
	b.mustHold("undone", before)

	compact := func(revision int64) func() {
		return func() {
			if _, err := b.c.Compact(t.Context(), revision); err != nil {
				t.Fatal(err)
			}
		}
	}
	done, err = restore(control.Restoring{Revision: taken.Revision}, "k0000", compact(restored))
	if !errors.Is(err, etcd.ErrCompacted) || done.Saved != "" {
		t.Errorf("compacted on the first page: %+v, %v", done, err)
	}
	b.mustHold("compacted on the first page", before)
	client, err := b.to.dial(b.to.Endpoints)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	oldest, present, err := client.History(t.Context())
	if err != nil || oldest != restored || present <= restored {
		t.Fatalf("the history reaches from %d to %d, want from %d: %v", oldest, present, restored, err)
	}

	if _, err := restore(control.Restoring{Revision: restored, TellLeft: true}, "k6001", compact(present)); err != nil {
		t.Errorf("compacted after the last page: %v", err)
	}
	b.mustHold("compacted after the last page", want)
}

// TestRestore_FromHistoryWithLeases: a key returns with its lease, and not at all if that has ended.
func TestRestore_FromHistoryWithLeases(t *testing.T) {
	b := &busyCluster{t: t, store: NewStore(t.TempDir())}
	b.to, b.c = cluster(t)
	leases := map[string]clientv3.LeaseID{}
	var revision int64
	for _, key := range []string{"ended", "living"} {
		lease, err := b.c.Grant(t.Context(), 3600)
		if err != nil {
			t.Fatal(err)
		}
		leases[key], revision = lease.ID, b.do(clientv3.OpPut(key, "value", clientv3.WithLease(lease.ID)))
	}
	b.do(clientv3.OpDelete("living"))
	if _, err := b.c.Revoke(t.Context(), leases["ended"]); err != nil {
		t.Fatal(err)
	}
	done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: control.Restoring{Revision: revision,
		TellLeft: true},
		Tell: func(d control.Difference) error {
			if string(d.Key) != "living" || d.Left {
				t.Errorf("told %+v", d)
			}
			return nil
		}})
	if err != nil || done.Returned != 1 || done.Expired != 1 {
		t.Fatalf("%+v, %v", done, err)
	}
	r, err := b.c.Get(t.Context(), "", clientv3.WithPrefix())
	if err != nil || len(r.Kvs) != 1 || r.Kvs[0].Lease != int64(leases["living"]) {
		t.Errorf("the cluster has %v, %v", r, err)
	}
}
