package bench

import (
	"context"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

const (
	loadedMemory = 1 << 30
	loadedKeys   = 20_000
	loadedValue  = 1000 // bytes
	// A turn is long enough for several garbage collections, and short enough for both sides to meet the same machine.
	loadTurn   = 600 * time.Millisecond
	loadRounds = 16
	// With fewer requests, a turn would mostly measure how it begins and ends.
	turnRequests = 12
)

// load is one kind of request, sent by several clients that each wait for their answer.
type load struct {
	name    string
	clients int
	method  string
	request func(n int) proto.Message
	least   int // bytes of a complete answer
}

func loads() []load {
	key := func(n int) []byte { return fmt.Appendf(nil, "key/%06d", n*7919%loadedKeys) }
	list := func(limit int64, names bool) func(int) proto.Message {
		return func(int) proto.Message {
			return &pb.RangeRequest{Key: []byte("key/"), RangeEnd: []byte("key0"), Limit: limit, KeysOnly: names}
		}
	}
	const read, write = pb.KV_Range_FullMethodName, pb.KV_Put_FullMethodName
	value := []byte(strings.Repeat("v", loadedValue))
	return []load{
		{"all keys", 4, read, list(0, false), loadedKeys * loadedValue},
		{"all names", 4, read, list(0, true), loadedKeys * len(key(0))},
		{"a page of 500 keys", 8, read, list(500, false), 500 * loadedValue},
		{"a page, one client", 1, read, list(500, false), 500 * loadedValue},
		{"get", 32, read, func(n int) proto.Message { return &pb.RangeRequest{Key: key(n)} }, loadedValue},
		// Last, because it adds history.
		{"put", 32, write, func(n int) proto.Message { return &pb.PutRequest{Key: key(n), Value: value} }, 1},
	}
}

// BenchmarkThroughput saturates one member that has data and a memory limit, beside a stock member. Both run all the
// time and are loaded in turns. A ratio is the median of the rounds' ratios, so a busy moment of the machine does not
// move it. Muster's processor time includes the agent. With MUSTER_AGENT it measures another build.
func BenchmarkThroughput(b *testing.B) {
	compareLoads(b, [2]loaded{loadedOurs(b, 1), loadedPlain(b)}, "plain etcd")
}

// compareLoads prints a table of the first side against the second, which is called baseline.
func compareLoads(b *testing.B, sides [2]loaded, baseline string) {
	rounds := setting(b, roundsEnv, loadRounds)
	rows := [][]string{{"load", "clients", "requests/s", baseline, "ratio", "processor µs", baseline, "ratio",
		"busy cores"}}
	for _, l := range loads() {
		b.Run(l.name, func(b *testing.B) {
			var rates, costs [2][]float64
			for round := -1; round < rounds; round++ { // the first one lets the heaps settle
				for turn := range sides {
					i := (round + turn) & 1 // neither is always the first
					if rate, cost := sides[i].turn(b, l); round >= 0 {
						rates[i], costs[i] = append(rates[i], rate), append(costs[i], cost)
					}
				}
			}
			rows = append(rows, slices.Concat([]string{l.name, fmt.Sprint(l.clients)}, pairedCells(rates),
				pairedCells(costs), []string{fmt.Sprintf("%.1f", middle(rates[0])*middle(costs[0])/1e6)}))
			b.ReportMetric(0, "ns/op")
		})
	}
	fmt.Printf("one member with %d MiB and %d keys of %d bytes; medians of %d rounds\n%s\n", loadedMemory>>20,
		loadedKeys, loadedValue, rounds, table(rows...))
}

// loaded is a cluster of one member with its keys.
type loaded struct {
	*fleet.Fleet
	client *clientv3.Client
}

func loadedOurs(b *testing.B, machines int) loaded {
	f := fleet.NewAlone(b, machines)
	f.Board(1).LimitMemory(loadedMemory)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, Quota: "2GiB", AutoTiming: true}, f.Board(1))
	return filled(b, f, f.TLSOf(f.Board(1)))
}

func onePlain(b *testing.B) *plain {
	if err := fleet.Build("etcd", stockEtcd); err != nil {
		b.Fatal(err)
	}
	p := newPlain(fleet.NewAlone(b, 4))
	p.members = p.members[:1]
	return p
}

func loadedPlain(b *testing.B) loaded {
	p := onePlain(b)
	p.Board(1).LimitMemory(loadedMemory)
	p.start(p.Board(1))
	member := filled(b, p.Fleet, p.identity())
	if err := enableAccessControl(b.Context(), member.client); err != nil {
		b.Fatal(err)
	}
	return member
}

func filled(b *testing.B, f *fleet.Fleet, identity *tls.Config) loaded {
	urls := fleet.ClientURLs([]*boards.Board{f.Board(1)})
	if identity == nil {
		urls = withoutTLS(urls)
	}
	client, err := workload.Client(b.Context(), f.Dial, identity, time.Minute, urls)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = client.Close() })
	f.Eventually("the member answers", func(ctx context.Context) error {
		_, err := client.Get(ctx, "key/")
		return err
	})
	writeKeys(b, client, loadedKeys, loadedValue, 1)
	return loaded{f, client}
}

// turn returns the requests a second, and the machines' processor time for each in microseconds.
func (s loaded) turn(b *testing.B, l load) (rate, cost float64) {
	var sent atomic.Int64
	var clients sync.WaitGroup
	// Not a deadline, which gRPC would pass on to the server.
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	defer time.AfterFunc(time.Minute, cancel).Stop()
	options := []grpc.CallOption{grpc.ForceCodecV2(sizeOnly{encoding.GetCodecV2("proto")}),
		grpc.MaxCallRecvMsgSize(loadedMemory)}
	on := s.Running()
	before, begun := usageNow(s.Fleet, on), time.Now()
	for range l.clients {
		clients.Go(func() {
			for more := true; more; more = time.Since(begun) < loadTurn || sent.Load() < turnRequests {
				var size int
				err := s.client.ActiveConnection().Invoke(ctx, l.method, l.request(int(sent.Add(1))), &size, options...)
				if err != nil || size < l.least {
					b.Errorf("an answer of %d bytes, want %d or more: %v", size, l.least, err)
					return
				}
			}
		})
	}
	if clients.Wait(); b.Failed() {
		b.FailNow()
	}
	took, n := time.Since(begun), float64(sent.Load())
	// What the requests have left to do belongs to this turn: etcd commits its database every 100 ms.
	time.Sleep(120 * time.Millisecond)
	return n / took.Seconds(), float64((usageNow(s.Fleet, on).cpu - before.cpu).Microseconds()) / n
}

// sizeOnly leaves answers undecoded. Otherwise the client would need more processor time than the server.
type sizeOnly struct{ encoding.CodecV2 }

func (sizeOnly) Unmarshal(answer mem.BufferSlice, size any) error {
	*size.(*int) = answer.Len()
	return nil
}

// pairedCells returns the medians of both sides, and the median of their ratios round by round.
func pairedCells(runs [2][]float64) []string {
	var ratios []float64
	for i, ours := range runs[0] {
		ratios = append(ratios, ours/runs[1][i])
	}
	return []string{fmt.Sprintf("%.0f", middle(runs[0])), fmt.Sprintf("%.0f", middle(runs[1])),
		fmt.Sprintf("%.2f", middle(ratios))}
}

func middle(runs []float64) float64 {
	sorted := slices.Sorted(slices.Values(runs))
	return (sorted[(len(runs)-1)/2] + sorted[len(runs)/2]) / 2
}

func TestPairedCells(t *testing.T) {
	// The machine slows down in the middle of the second round.
	got := pairedCells([2][]float64{{90, 90, 45}, {100, 50, 50}})
	if want := []string{"90", "50", "0.90"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
