package workload

import (
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func TestOverwriterCountsLostWrites(t *testing.T) {
	for _, tt := range []struct {
		name         string
		acked, found int64
		lost         int
	}{
		{"nothing was written", 0, 0, 0},
		{"the write is there", 7, 7, 0},
		{"an unsure write came after it", 7, 9, 0},
		{"an older write is there", 7, 6, 1},
		{"the key is gone", 7, 0, 1},
	} {
		o, found := Overwriter{revision: tt.acked}, &clientv3.GetResponse{}
		if tt.found > 0 {
			found.Kvs = []*mvccpb.KeyValue{{ModRevision: tt.found}}
		}
		if o.check(found); o.Lost != tt.lost {
			t.Errorf("%s: %d lost, want %d", tt.name, o.Lost, tt.lost)
		}
	}
}
