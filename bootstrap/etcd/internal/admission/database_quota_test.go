package admission

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// uncountedGate has a scan that never ends.
func uncountedGate() *Gate {
	g := New(512*mib, Space{})
	g.scanner = &keyScanner{}
	return g
}

func TestWritesTrickleUntilTheFirstCensus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, d, began := uncountedGate(), costOf(&pb.PutRequest{}), time.Now()
		for range 3*modestRate + 1 {
			if err := g.admitGrowth(t.Context(), client{}, &d); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(began); took != 3*time.Second {
			t.Errorf("the writes took %v", took)
		}
	})
}

func TestAHeldWriteIsCountedAndRefusedInTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, d, began := uncountedGate(), costOf(&pb.PutRequest{Value: make([]byte, mib)}), time.Now()
		var counted int64
		err := g.hold(t.Context(), client{}, &d, func() (bool, error) {
			counted = g.writes.bytes.inUse()
			return true, nil
		})
		if !errors.Is(err, rpctypes.ErrGRPCRequestTooManyRequests) || time.Since(began) != maxWait {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		if left := g.writes.bytes.inUse(); counted != mib || left != 0 {
			t.Errorf("%d bytes were counted, and %d are left", counted, left)
		}
	})
}
