package etcd

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
)

// slowWatches opens a stream that takes nothing from the server until the test reads it.
func slowWatches(t *testing.T, c Config) pb.Watch_WatchClient {
	t.Helper()
	conn, err := grpc.NewClient(strings.TrimPrefix(c.ClientURL, "http://"), grpc.WithStaticStreamWindowSize(64<<10),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 4*bound)
	t.Cleanup(func() { cancel(); _ = conn.Close() })
	stream, err := pb.NewWatchClient(conn).Watch(ctx, grpc.MaxCallRecvMsgSize(1<<30))
	if err != nil {
		t.Fatal(err)
	}
	return stream
}

func createWatch(t *testing.T, stream pb.Watch_WatchClient, r *pb.WatchCreateRequest) {
	t.Helper()
	if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}); err != nil {
		t.Fatal(err)
	}
}

// TestWatchesEqualEtcds starts watches before, during and after the same random writes, and reads them only in the end.
func TestWatchesEqualEtcds(t *testing.T) {
	k, end := []byte("k"), []byte{0}
	kinds := []*pb.WatchCreateRequest{
		{Key: k, RangeEnd: end, StartRevision: 1},
		{RangeEnd: end, StartRevision: 40, PrevKv: true},
		{Key: k, RangeEnd: end, StartRevision: 2, PrevKv: true, Fragment: true},
		{Key: []byte("k1"), RangeEnd: []byte("k2"), StartRevision: 2},
		{Key: []byte("k11"), StartRevision: 2, PrevKv: true},
		{Key: k, RangeEnd: end, StartRevision: 2, Filters: []pb.WatchCreateRequest_FilterType{pb.WatchCreateRequest_NOPUT}},
	}
	const rounds = 3
	watch := func(memory int64) (events [][]*mvccpb.Event, largest int) {
		_, config, client := memberWith(t, memory)
		stream, random := slowWatches(t, config), rand.New(rand.NewPCG(1, 2))
		for range rounds {
			for _, r := range kinds {
				createWatch(t, stream, r)
			}
			for n := range 60 {
				key := fmt.Sprint("k", random.IntN(30))
				mustDo(t, client, []clientv3.Op{clientv3.OpPut(key, fmt.Sprint(n)), clientv3.OpDelete(key, clientv3.WithPrefix()),
					clientv3.OpPut(key, strings.Repeat("x", random.IntN(60_000)))}[random.IntN(3)])
			}
			if err := putKeys(t, client, "k2", 300, 1); err != nil {
				t.Fatal(err)
			}
		}
		if err := putKeys(t, client, "k3", 3, 600_000); err != nil { // their deletion takes two fragments
			t.Fatal(err)
		}
		mustDo(t, client, clientv3.OpPut("k11", ""))
		last, err := client.Delete(soon(t), "k", clientv3.WithPrefix())
		if err != nil {
			t.Fatal(err)
		}
		events = make([][]*mvccpb.Event, rounds*len(kinds))
		whole, fragments := map[int64]int64{}, 0
		for open := len(events); open > 0; {
			r, err := stream.Recv()
			if err != nil || r.Canceled {
				t.Fatalf("%v, %v", r, err)
			}
			if len(r.Events) == 0 {
				continue
			}
			if first := r.Events[0].Kv.ModRevision; first <= whole[r.WatchId] {
				t.Errorf("watch %d gets revision %d in pieces", r.WatchId, first)
			}
			events[r.WatchId], largest = append(events[r.WatchId], r.Events...), max(largest, proto.Size(r))
			if r.Fragment {
				fragments++
			} else if whole[r.WatchId] = r.Events[len(r.Events)-1].Kv.ModRevision; whole[r.WatchId] == last.Header.Revision {
				open--
			}
		}
		if memory > 0 && fragments != rounds {
			t.Errorf("%d fragments, want one for each watch that asks for them", fragments)
		}
		return events, largest
	}
	want, _ := watch(0)
	got, largest := watch(128 << 20)
	for id := range want {
		if !slices.EqualFunc(got[id], want[id], func(a, b *mvccpb.Event) bool { return proto.Equal(a, b) }) {
			t.Errorf("watch %d: %d events differ from etcd's %d", id, len(got[id]), len(want[id]))
		}
	}
	if largest > 3_000_000 {
		t.Errorf("a response has %d bytes, more than any revision", largest)
	}
}

func TestLaggingWatchLearnsOfACompaction(t *testing.T) {
	_, config, client := memberWith(t, 128<<20)
	stream := slowWatches(t, config)
	createWatch(t, stream, &pb.WatchCreateRequest{Key: []byte("k")})
	if _, err := stream.Recv(); err != nil {
		t.Fatal(err)
	}
	mustDo(t, client, slices.Repeat([]clientv3.Op{clientv3.OpPut("k", strings.Repeat("x", 500_000))}, 20)...)
	compacted := compactAll(t, client)
	for revision := int64(2); ; revision++ {
		r, err := stream.Recv()
		if r.GetCanceled() && r.CompactRevision == compacted {
			return
		}
		if len(r.GetEvents()) != 1 || r.Events[0].Kv.ModRevision != revision || revision == compacted {
			t.Fatalf("want revision %d, and soon the compaction: %v, %v", revision, r.GetHeader(), err)
		}
	}
}

func TestWatchEndsAtARevisionBeyondMemory(t *testing.T) {
	config := members(t, 1, TLSFiles{})[0]
	config.BoardMemory = 64 << 20
	client := filledMember(t, config, "k", 100, 200_000)
	watch := client.Watch(soon(t), "k", clientv3.WithPrefix(), clientv3.WithPrevKV())
	mustDo(t, client, clientv3.OpDelete("k", clientv3.WithPrefix()), clientv3.OpPut("k", "later"))
	r := <-watch
	if !errors.Is(r.Err(), rpctypes.ErrCompacted) {
		t.Fatalf("%d events, %v", len(r.Events), r.Err())
	}
	r = <-client.Watch(soon(t), "k", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithRev(r.CompactRevision))
	if len(r.Events) != 1 || string(r.Events[0].Kv.Value) != "later" {
		t.Errorf("after that revision: %v, %v", r.Events, r.Err())
	}
}

func TestGreedyWatcherIsRefusedAlone(t *testing.T) {
	const memory = 32 << 20
	child, config, greedy := memberWith(t, memory)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	create := func(client *clientv3.Client) error {
		r := <-client.Watch(ctx, "k", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		return r.Err()
	}
	for range bootstrap.LoadLimit(memory).Watches {
		if err := create(greedy); err != nil {
			t.Fatal(err)
		}
	}
	if err := create(greedy); !advises(err, "Cancel some") {
		t.Errorf("one more: %v", err)
	}
	if err := create(dial(t, config).c); err != nil {
		t.Errorf("another client: %v", err)
	}
	for next(t, child, EventLoad).Load.FanOut != 1024 {
	}
	for cancel(); next(t, child, EventLoad).Load.FanOut != 0; {
	}
}

// TestReplayAfterACommitRepeatsNothing: etcd caches its write buffer at a read, and keeps that copy after the commit.
func TestReplayAfterACommitRepeatsNothing(t *testing.T) {
	_, _, client := memberWith(t, 128<<20)
	for range 5 {
		put, err := client.Put(soon(t), "k", "")
		if err != nil {
			t.Fatal(err)
		}
		mustDo(t, client, clientv3.OpGet("k"))
		if _, err := pb.NewMaintenanceClient(client.ActiveConnection()).Hash(soon(t), &pb.HashRequest{}); err != nil { // commits
			t.Fatal(err)
		}
		if r := <-client.Watch(soon(t), "k", clientv3.WithRev(put.Header.Revision)); len(r.Events) != 1 {
			t.Fatalf("%v, %v", r.Events, r.Err())
		}
	}
}
