package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
)

// memberWith starts a single member on a board with that much memory. With 0 it answers as a stock etcd does.
func memberWith(t *testing.T, memory int64) (*Child, Config, *clientv3.Client) {
	t.Helper()
	cs := members(t, 1, TLSFiles{})
	cs[0].BoardMemory = memory
	children, _ := spawnAll(t, cs)
	return children[0], cs[0], dial(t, cs...).c
}

// filledMember starts a single member that has n keys under a prefix. It writes them with ample memory, and then restarts
// with the configuration's. On a board as small as those of these tests, a few requests of a megabyte take most of the
// heap, and the member would rightly close the connection that sends them.
func filledMember(t *testing.T, config Config, prefix string, n, bytes int) *clientv3.Client {
	t.Helper()
	ample := config
	ample.BoardMemory = 512 << 20
	children, _ := spawnAll(t, []Config{ample})
	writer := dial(t, ample).c
	if err := errors.Join(putKeys(t, writer, prefix, n, bytes), children[0].Stop(soon(t))); err != nil {
		t.Fatal(err)
	}
	spawnAll(t, []Config{restarted(config)})
	return dial(t, config).c
}

// putKeys writes n keys under a prefix, a hundred or a megabyte at a time.
func putKeys(t *testing.T, client *clientv3.Client, prefix string, n, bytes int, options ...clientv3.OpOption) error {
	var puts []clientv3.Op
	for i := range n {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%06d", prefix, i), strings.Repeat("x", bytes), options...))
	}
	for some := range slices.Chunk(puts, min(100, 1<<20/bytes)) {
		if _, err := client.Txn(soon(t)).Then(some...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

func mustDo(t *testing.T, client *clientv3.Client, ops ...clientv3.Op) {
	t.Helper()
	for _, op := range ops {
		if _, err := client.Do(soon(t), op); err != nil {
			t.Fatal(err)
		}
	}
}

func advises(err error, advice string) bool {
	return err != nil && strings.Contains(err.Error(), advice)
}

// TestReadsBeyondMemoryAreRefused: on a board of 64 MiB, 20 MB of values cannot be held twice in half of it.
func TestReadsBeyondMemoryAreRefused(t *testing.T) {
	_, _, client := memberWith(t, 64<<20)
	const keys = 100
	for n := range keys {
		if _, err := client.Put(soon(t), fmt.Sprintf("k%03d", n), strings.Repeat("x", 200_000)); err != nil {
			t.Fatal(err)
		}
	}
	prefix, two := clientv3.WithPrefix(), clientv3.WithLimit(2)
	all := clientv3.OpGet("k", prefix)
	in := func(op clientv3.Op) clientv3.Op { return clientv3.OpTxn(nil, []clientv3.Op{op}, nil) }
	for _, tt := range []struct {
		name    string
		op      clientv3.Op
		refused bool
	}{
		{"everything", all, true},
		{"from a key on", clientv3.OpGet("k", clientv3.WithFromKey()), true},
		{"in a nested transaction", in(in(all)), true},
		{"sorted", clientv3.OpGet("k", prefix, two, clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend)), true},
		{"deleted and returned", clientv3.OpDelete("k", prefix, clientv3.WithPrevKV()), true},
		{"compared", clientv3.OpTxn([]clientv3.Cmp{clientv3.Compare(clientv3.Version("k"), ">", 0).WithPrefix()}, nil, nil),
			true},
		{"written and read again and again", clientv3.OpTxn(nil, append([]clientv3.Op{clientv3.OpPut("new",
			strings.Repeat("x", 1<<20))}, slices.Repeat([]clientv3.Op{clientv3.OpGet("new")}, 100)...), nil), true},
		{"one key", clientv3.OpGet("k001"), false},
		{"a page", clientv3.OpGet("k", prefix, two), false},
		{"names", clientv3.OpGet("k", prefix, clientv3.WithKeysOnly()), false},
		{"a count", clientv3.OpGet("k", prefix, clientv3.WithCountOnly()), false},
		{"when there were two", clientv3.OpGet("k", prefix, clientv3.WithRev(3)), false},
		{"everything, still", all, true},
		{"deleted", clientv3.OpDelete("k", prefix), false},
	} {
		_, err := client.Do(soon(t), tt.op)
		if refused := err != nil; refused != tt.refused || refused && !strings.Contains(err.Error(), "fewer keys") {
			t.Errorf("%s: %v, want refused: %v", tt.name, err, tt.refused)
		}
	}
}

func TestWritesGoByTheWeakestMember(t *testing.T) {
	child, _, client := memberWith(t, 1<<30)
	if err := putKeys(t, client, "k/", 4000, 1000); err != nil {
		t.Fatal(err)
	}
	prefix := clientv3.WithPrefix()
	// A branch that is not taken counts too, so these can be repeated.
	refused := func(op clientv3.Op, advice string) func() bool {
		return func() bool {
			_, err := client.Txn(soon(t)).Else(op, clientv3.OpPut("other", "")).Commit()
			return advises(err, advice)
		}
	}
	deletion := refused(clientv3.OpDelete("k/", prefix), "`agent delete PREFIX`")
	child.SetWeakest(bootstrap.WeakestMember{Memory: 8 << 20})
	eventually(t, "a deletion is refused for a small board", deletion)
	eventually(t, "so is a read within a write", refused(clientv3.OpGet("k/", prefix), "fewer keys"))
	exist := []clientv3.Cmp{clientv3.Compare(clientv3.Version("k/"), ">", 0).WithPrefix()}
	if _, err := client.Txn(soon(t)).Then(clientv3.OpTxn(exist, nil, nil)).Commit(); !advises(err, "fewer keys") {
		t.Errorf("a nested comparison, which passes through the log: %v", err)
	}
	if _, err := client.Delete(soon(t), "k/", prefix); !advises(err, "4000 keys") {
		t.Errorf("a plain deletion: %v", err)
	}
	_, err := v3lockpb.NewLockClient(client.ActiveConnection()).Lock(soon(t), &v3lockpb.LockRequest{Name: []byte("k")})
	if !advises(err, "Choose a name") {
		t.Errorf("a lock above the data: %v", err)
	}
	mustDo(t, client, clientv3.OpGet("k/", prefix), clientv3.OpDelete("k/003", prefix))

	child.SetWeakest(bootstrap.WeakestMember{})
	eventually(t, "this board alone can delete all", func() bool { return !deletion() })
	child.SetWeakest(bootstrap.WeakestMember{FanOut: 1 << 20})
	eventually(t, "not for the watches of another member", deletion)
	mustDo(t, client, clientv3.OpDelete("k/0000", prefix))
}

// A client that gives up interrupts the sizing of its call, and etcd may still propose a call that has been cancelled.
func TestCancelledCallIsNotAdmitted(t *testing.T) {
	const keys = 10_000
	config := members(t, 1, TLSFiles{})[0]
	config.BoardMemory = 64 << 20
	client := filledMember(t, config, "k/", keys, 2000)
	prefix := clientv3.WithPrefix()
	for name, op := range map[string]clientv3.Op{
		"a deletion that returns its keys": clientv3.OpDelete("k/", prefix, clientv3.WithPrevKV()),
		"a read within a write": clientv3.OpTxn(nil,
			[]clientv3.Op{clientv3.OpGet("k/", prefix), clientv3.OpPut("k/new", "")}, nil),
	} {
		// The deadlines range from too short to reach the member, to long enough for the refusal.
		for patience := 500 * time.Microsecond; patience < 200*time.Millisecond; patience += patience / 8 {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			_, _ = client.Do(ctx, op)
			cancel()
		}
		found, err := client.Get(soon(t), "k/", prefix, clientv3.WithCountOnly())
		if err != nil || found.Count != keys {
			t.Fatalf("after %s: %d keys, want %d; %v", name, (*pb.RangeResponse)(found).GetCount(), keys, err)
		}
		if _, err := client.Do(soon(t), op); !advises(err, "fewer keys") {
			t.Errorf("%s, with patience: %v", name, err)
		}
	}
}

// etcd loads the value that a put keeps, even for a user who may not read it.
func TestKeptValuesCountForAUserWhoOnlyWrites(t *testing.T) {
	g := newGuardedCluster(t, 1)
	g.must(g.admin.SetUser(soon(t), "web", "secret", []Grant{{Prefix: "app/", Write: true}}))
	g.must(putKeys(t, g.admin.c, "app/", 20, 200_000))
	var keep []*pb.RequestOp
	for n := range 20 {
		put := &pb.PutRequest{Key: fmt.Appendf(nil, "app/%06d", n), IgnoreValue: true}
		keep = append(keep, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	}
	token := g.logIn(0, "secret")
	g.children[0].SetWeakest(bootstrap.WeakestMember{Memory: 8 << 20})
	eventually(t, "the transaction is refused", func() bool {
		_, err := pb.NewKVClient(g.conns[0]).Txn(g.with(token), &pb.TxnRequest{Failure: keep})
		return advises(err, "fewer keys")
	})
}

func TestKeysStopGrowingAtTheLimit(t *testing.T) {
	child, _, client := memberWith(t, 1<<30)
	const memory = 2 << 20
	limit := int(bootstrap.LoadLimit(memory).Keys)
	if err := putKeys(t, client, "k/", limit*4/3, 1); err != nil {
		t.Fatal(err)
	}
	for next(t, child, EventLoad).Load.Keys < int64(limit) {
	}
	child.SetWeakest(bootstrap.WeakestMember{Memory: memory})
	eventually(t, "new keys are refused", func() bool {
		_, err := client.Txn(soon(t)).Else(clientv3.OpPut("new", "")).Commit()
		return advises(err, "`agent delete --compact PREFIX`")
	})
	mustDo(t, client, clientv3.OpPut("k/000001", "an old key is still written"))
	for n := range 20 {
		mustDo(t, client, clientv3.OpDelete(fmt.Sprintf("k/%04d", n), clientv3.WithPrefix()))
	}
	compactAll(t, client)
	eventually(t, "new keys are taken again", func() bool { return putKeys(t, client, "new/", 100, 1) == nil })
}

func compactAll(t *testing.T, client *clientv3.Client) int64 {
	t.Helper()
	now, err := client.Get(soon(t), "any")
	if err == nil {
		_, err = client.Compact(soon(t), now.Header.Revision, clientv3.WithCompactPhysical())
	}
	if err != nil {
		t.Fatal(err)
	}
	return now.Header.Revision
}

func TestLeaseTakesNoMoreKeysThanCanBeDeleted(t *testing.T) {
	child, _, client := memberWith(t, 1<<30)
	var busy, full clientv3.OpOption
	for _, with := range []*clientv3.OpOption{&busy, &full} {
		lease, err := client.Grant(soon(t), 3600)
		if err != nil {
			t.Fatal(err)
		}
		*with = clientv3.WithLease(lease.ID)
	}
	for n := range 10 {
		if err := errors.Join(putKeys(t, client, "busy/", 100, 1, busy),
			putKeys(t, client, fmt.Sprint("full/", n), 100, 1, full)); err != nil {
			t.Fatal(err)
		}
	}
	child.SetWeakest(bootstrap.WeakestMember{Memory: 4 << 20}) // 800 keys
	eventually(t, "the full lease takes no new key", func() bool {
		_, err := client.Txn(soon(t)).Else(clientv3.OpPut("new", "", full)).Commit()
		return advises(err, "Use a new lease")
	})
	mustDo(t, client, clientv3.OpPut("full/0000001", "", full), clientv3.OpPut("new", "", busy))
}

// A restore can only foresee a bound that does not depend on other keys.
func TestLeaseIsMeasuredByItsOwnKeys(t *testing.T) {
	child, _, client := memberWith(t, 1<<30)
	var short, long clientv3.OpOption
	for _, with := range []*clientv3.OpOption{&short, &long} {
		lease, err := client.Grant(soon(t), 3600)
		if err != nil {
			t.Fatal(err)
		}
		*with = clientv3.WithLease(lease.ID)
	}
	if err := errors.Join(putKeys(t, client, "short/", 700, 1, short),
		putKeys(t, client, strings.Repeat("long/", 200), 150, 1, long)); err != nil {
		t.Fatal(err)
	}
	child.SetWeakest(bootstrap.WeakestMember{Memory: 4 << 20}) // 800 keys, or 147 with the long names
	eventually(t, "the lease with the long names takes no new key", func() bool {
		_, err := client.Txn(soon(t)).Else(clientv3.OpPut("new", "", long)).Commit()
		return advises(err, "Use a new lease")
	})
	mustDo(t, client, clientv3.OpPut("other", "", short))
}

// TestStreamedReadsEqualEtcds also wants small chunks where small values are followed by large ones.
func TestStreamedReadsEqualEtcds(t *testing.T) {
	_, _, ours := memberWith(t, 512<<20)
	_, _, usage := memberWith(t, 0)
	for _, client := range []*clientv3.Client{ours, usage} {
		mustDo(t, client, clientv3.OpPut("0", ""), clientv3.OpPut("0", ""))
		compactAll(t, client)
		if err := errors.Join(putKeys(t, client, "a", 1100, 1), putKeys(t, client, "b", 20, 150_000)); err != nil {
			t.Fatal(err)
		}
	}
	read := func(client *clientv3.Client, r *pb.RangeRequest) (whole *pb.RangeResponse, largest int, err error) {
		whole = &pb.RangeResponse{}
		stream, err := pb.NewKVClient(client.ActiveConnection()).RangeStream(soon(t), r)
		for err == nil {
			var chunk *pb.RangeStreamResponse
			if chunk, err = stream.Recv(); err == nil {
				proto.Merge(whole, chunk.RangeResponse)
				largest = max(largest, proto.Size(chunk))
			}
		}
		whole.Header = &pb.ResponseHeader{Revision: whole.Header.GetRevision()}
		return whole, largest, err
	}
	a, end := []byte("a"), []byte{0}
	for _, r := range []*pb.RangeRequest{
		{Key: a, RangeEnd: end}, {Key: a, RangeEnd: []byte("b")}, {Key: a}, {Key: []byte("b000003")}, {},
		{Key: a, RangeEnd: end, Limit: 1}, {Key: a, RangeEnd: end, Limit: 1110}, {Key: a, RangeEnd: end, Limit: 1120},
		{Key: a, RangeEnd: end, KeysOnly: true}, {Key: a, RangeEnd: end, CountOnly: true, Limit: 1},
		{Key: a, RangeEnd: end, Revision: 6}, {Key: a, RangeEnd: end, Revision: 2}, {Key: a, RangeEnd: end, Revision: 999},
		{Key: a, RangeEnd: end, SortOrder: pb.RangeRequest_DESCEND}, {Key: a, RangeEnd: end, MinModRevision: 5},
	} {
		got, largest, err := read(ours, r)
		want, _, wantErr := read(usage, r)
		if !proto.Equal(got, want) || err.Error() != wantErr.Error() || largest > 1<<20 {
			t.Errorf("%v: %d of %d keys in chunks of up to %d bytes, %v; want %d of %d, %v", r, len(got.Kvs), got.Count, largest,
				err, len(want.Kvs), want.Count, wantErr)
		}
	}
	if all, largest, err := read(usage, &pb.RangeRequest{Key: a, RangeEnd: end}); err != io.EOF || largest < 2<<20 {
		t.Errorf("etcd itself sends %d keys in chunks of up to %d bytes: %v", len(all.Kvs), largest, err)
	}
}

// TestRangesNeedAQuorum: a member that is cut off knows neither the size of a range nor its keys.
func TestRangesNeedAQuorum(t *testing.T) {
	cs := members(t, 2, TLSFiles{})
	children, _ := spawnAll(t, cs)
	client := dial(t, cs[0]).c
	mustDo(t, client, clientv3.OpPut("k", "old"))
	children[1].Kill()
	mustDo(t, client, clientv3.OpGet("k", clientv3.WithPrefix(), clientv3.WithSerializable()))
	_, err := pb.NewKVClient(client.ActiveConnection()).Range(soon(t), &pb.RangeRequest{Key: []byte("k"), RangeEnd: []byte("l")})
	if !errors.Is(err, rpctypes.ErrGRPCTimeout) {
		t.Errorf("a linearizable read: %v", err)
	}
}

func TestRevisionsSlowOnlyTheGreedy(t *testing.T) {
	child, config, greedy := memberWith(t, 1<<30)
	child.SetWeakest(bootstrap.WeakestMember{Memory: 1 << 20}) // 3,900 revisions
	rewrite := func(times int) (err error) {
		for ; times > 0 && err == nil; times-- {
			err = putKeys(t, greedy, "k/", 100, 1)
		}
		return err
	}
	eventually(t, "rewrites are refused", func() bool { return advises(rewrite(10), "compact the history") })
	mustDo(t, dial(t, config).c, clientv3.OpPut("modest", ""))
	eventually(t, "a compaction helps", func() bool {
		mustDo(t, dial(t, config).c, clientv3.OpPut("modest", ""))
		compactAll(t, greedy)
		return rewrite(10) == nil
	})
}

// TestFirstCallAfterAStartIsSized, although the member has not counted its data yet.
func TestFirstCallAfterAStartIsSized(t *testing.T) {
	child, config, client := memberWith(t, 1<<30)
	if err := putKeys(t, client, "k", 200, 200_000); err != nil {
		t.Fatal(err)
	}
	if err := child.Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	config.BoardMemory = 64 << 20
	next(t, spawn(t, restarted(config)), EventStarted)
	if _, err := dial(t, config).c.Defragment(soon(t), config.ClientURL); !advises(err, "first delete large values") {
		t.Errorf("defragmenting 40 MB in 64 MiB: %v", err)
	}
}
