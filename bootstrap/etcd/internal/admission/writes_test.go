package admission

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The memory of a change depends on the length of the names, which is unknown until the first scan has ended.
func TestManyChangesAwaitTheFirstScan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := New(8<<20, Space{})
		g.scanner = &keyScanner{tried: make(chan struct{})}
		changes := func(keys int) *requestCost { return &requestCost{writes: true, puts: make([]*pb.PutRequest, keys)} }
		if err := g.admitApply(t.Context(), changes(assuredChanges)); err != nil {
			t.Errorf("a few changes: %v", err)
		}
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if g.admitApply(gone, changes(1000)) == nil {
			t.Error("a call that was cancelled during the scan is admitted")
		}

		verdict := make(chan error, 1)
		go func() { verdict <- g.admitApply(t.Context(), changes(1000)) }()
		synctest.Wait()
		var scanned appliedSizes
		for range 1000 {
			scanned.names.add(1024)
		}
		g.scanner.latest.Store(&scanned)
		close(g.scanner.tried)
		if err := <-verdict; err == nil || !strings.Contains(err.Error(), "Change fewer keys") {
			t.Errorf("keys with long names: %v", err)
		}
	})
}
