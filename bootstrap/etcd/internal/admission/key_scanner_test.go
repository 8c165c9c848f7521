package admission

import (
	"testing"

	"go.etcd.io/etcd/server/v3/etcdserver"
)

func TestFailedCountChangesNoVerdictOnALease(t *testing.T) {
	const full, suspected = 1, 2
	scanner := &keyScanner{store: &store{server: &etcdserver.EtcdServer{}, closed: true}}
	scanner.usage.Store(&usage{fullLeases: map[int64]bool{full: true}})
	if got := scanner.fullLeases([]int64{full, suspected}, 512<<20); !got[full] || got[suspected] {
		t.Errorf("full leases: %v, want only %d", got, full)
	}
}
