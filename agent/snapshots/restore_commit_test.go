package snapshots

import (
	"fmt"
	"slices"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

func TestMustWait(t *testing.T) {
	put, deletion := []etcd.Write{{Key: []byte("k")}}, []etcd.Write{{Key: []byte("k"), Delete: true}}
	large := []etcd.Write{{Value: make([]byte, mostBytes/2+1)}}
	for name, c := range map[string]struct {
		pending [][]etcd.Write
		batch   []etcd.Write
		waits   bool
	}{
		"the first, of any size":     {nil, slices.Concat(large, large), false},
		"the fourth":                 {[][]etcd.Write{put, put, put}, put, false},
		"the fifth":                  {[][]etcd.Write{put, put, put, put}, put, true},
		"too many bytes":             {[][]etcd.Write{large}, large, true},
		"a deletion after deletions": {[][]etcd.Write{deletion}, deletion, false},
		"a put after deletions":      {[][]etcd.Write{deletion}, put, true},
		"after an expired batch":     {[][]etcd.Write{nil}, put, false},
	} {
		var pending []*transaction
		for _, writes := range c.pending {
			pending = append(pending, &transaction{writes: writes, bytes: batchBytes(writes...)})
		}
		if got := mustWait(pending, c.batch); got != c.waits {
			t.Errorf("%s: waits: %v", name, got)
		}
	}
}

// Each key that a client has changed is reported once, however many there are. One with its old value is not.
func TestRestore_ReportsManyWritesOfClients(t *testing.T) {
	b := newBusyCluster(t)
	const first, end = 200, 200 + 2*mostLookups
	var left, want []string
	done, err := b.store.Restore(t.Context(), b.to, RestoreJob{
		Request: control.Restoring{From: b.snapshot, TellLeft: true},
		Unfinished: Unfinished{Saved: func(control.Snapshot, string) {
			b.putRange(first, end, "client")
			b.do(clientv3.OpPut("k0350", "old"), clientv3.OpPut("k4000", "old"))
		}},
		Tell: func(d control.Difference) error {
			if d.Left {
				left = append(left, fmt.Sprintf("%s=%s", d.Key, d.Now))
			}
			return nil
		}})
	for n := first; n < end; n++ {
		if key := fmt.Sprintf("k%04d", n); n != 350 {
			b.old[key], want = "client", append(want, key+"=client")
		}
	}
	if err != nil || done.Left != 100 || !slices.Equal(left, want) {
		t.Errorf("%+v, %v; reported %q", done, err, left)
	}
	b.mustHold("restored", b.old)
}

// Missing neighbours share one condition. A client's key among them stays, and keeps none of them from coming back.
func TestRestore_KeysInAGap(t *testing.T) {
	b := newBusyCluster(t)
	b.do(clientv3.OpDelete("k0301"), clientv3.OpDelete("k5000")) // each behind a key that exists
	before := b.do()
	done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: control.Restoring{From: b.snapshot, Missing: true},
		Unfinished: Unfinished{Saved: func(control.Snapshot, string) {
			b.do(clientv3.OpPut("k0100+", "client"), clientv3.OpPut("k0127", "client"))
		}}})
	if err != nil || done.Returned != 304 || done.Left != 1 {
		t.Fatalf("%+v, %v", done, err)
	}
	got := b.keys()
	for key := range b.old {
		if got[key] == "" {
			t.Errorf("%s is missing", key)
		}
	}
	if got["k0100+"] != "client" || got["k0127"] != "client" {
		t.Errorf("the client's keys have become %q and %q", got["k0100+"], got["k0127"])
	}
	// Only the first of three batches is split: into 7 parts before k0127, and the one around k0100+ into 5.
	if commits := b.do() - before - 1; commits != 7+4+2 {
		t.Errorf("%d transactions", commits)
	}
}
