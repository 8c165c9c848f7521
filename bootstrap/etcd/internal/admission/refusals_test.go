package admission

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
)

func TestRefusalsAreHeld(t *testing.T) {
	g := New(512<<20, Space{})
	for name, tt := range map[string]struct {
		err                  error
		took, deadline, want time.Duration
	}{
		"no memory":        {refusal("no"), 0, time.Hour, refusalPause},
		"too many calls":   {rpctypes.ErrGRPCRequestTooManyRequests, 0, time.Hour, refusalPause},
		"too many locks":   {g.tooManyStreams(), 0, time.Hour, refusalPause},
		"it has waited":    {refusal("no"), maxWait, time.Hour, maxWait},
		"a short deadline": {refusal("no"), 0, 200 * time.Millisecond, 100 * time.Millisecond},
		"success":          {nil, 0, time.Hour, 0},
		"NOSPACE":          {rpctypes.ErrGRPCNoSpace, 0, time.Hour, 0},
		"no leader":        {rpctypes.ErrGRPCNoLeader, 0, time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tt.deadline)
			defer cancel()
			began := time.Now()
			_, err := newRefusals(g).unary(ctx, &pb.PutRequest{}, nil, func(context.Context, any) (any, error) {
				time.Sleep(tt.took)
				return nil, tt.err
			})
			if took := time.Since(began); err != tt.err || took != tt.want {
				t.Errorf("%s: %v after %v, want %v", name, err, took, tt.want)
			}
		})
	}
}

func TestHeldRefusalsTakeBoundedMemory(t *testing.T) {
	const memory, calls = 64 << 20, 100
	value := make([]byte, 200_000)
	for name, tt := range map[string]struct {
		md   metadata.MD
		want int64
	}{"gRPC": {nil, memory / 32 / heldCall}, "JSON": {metadata.Pairs("x-forwarded-for", "host"), 2}} {
		synctest.Test(t, func(t *testing.T) {
			r := newRefusals(New(memory, Space{}))
			var answered atomic.Int64
			var puts []*pb.PutRequest
			for range calls {
				put := &pb.PutRequest{Value: value}
				puts = append(puts, put)
				go func() {
					_, _ = r.unary(metadata.NewIncomingContext(t.Context(), tt.md), put, nil,
						func(context.Context, any) (any, error) { return nil, refusal("no") })
					answered.Add(1)
				}()
			}
			synctest.Wait()
			kept := 0
			for _, put := range puts {
				kept += len(put.Value)
			}
			if held := calls - answered.Load(); held != tt.want || kept > 0 {
				t.Errorf("%s: %d calls are held with %d bytes, want %d with none", name, held, kept, tt.want)
			}
			time.Sleep(refusalPause)
			if synctest.Wait(); r.bytes.inUse() != 0 {
				t.Errorf("%s: %d bytes were not given back", name, r.bytes.inUse())
			}
		})
	}
}

// Clients match the answers to their new watches by order.
func TestHeldWatchLetsEventsPassButNoAnswer(t *testing.T) {
	g := New(512<<20, Space{})
	q := watchQueue{backlog: g.backlog, all: g.watches, watches: map[int64]*watch{},
		asked: []*watch{{}, {refusal: "no"}, {}}}
	first, refused, second := &pb.WatchResponse{Created: true}, &pb.WatchResponse{Created: true, Canceled: true, WatchId: -1},
		&pb.WatchResponse{Created: true, WatchId: 1}
	event := &pb.WatchResponse{Events: []*mvccpb.Event{{Kv: &mvccpb.KeyValue{ModRevision: 2}}}}
	for _, r := range []*pb.WatchResponse{first, refused, event, second} {
		q.add(r)
	}
	if !slices.EqualFunc(q.deliveries, []*pb.WatchResponse{first, event, refused, second},
		func(d *delivery, r *pb.WatchResponse) bool { return d.response == r }) {
		t.Error("want the first watch's answer, its event, the refusal, and the second watch's answer")
	}
}
