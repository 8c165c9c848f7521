package etcd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

const garbageBytes = 8 << 20

// garbage writes and deletes keys, and returns the revision after that. They take several batches of a compaction.
func garbage(t *testing.T, c *Client) int64 {
	t.Helper()
	const batches, keys = 64, 128
	value := strings.Repeat("x", garbageBytes/batches/keys)
	for b := range batches {
		var puts []clientv3.Op
		for k := range keys {
			puts = append(puts, clientv3.OpPut(fmt.Sprint("garbage/", b, "/", k), value))
		}
		if _, err := c.c.Txn(soon(t)).Then(puts...).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.c.Delete(soon(t), "garbage/", clientv3.WithPrefix()); err != nil {
		t.Fatal(err)
	}
	last, err := c.c.Put(soon(t), "kept", "1")
	if err != nil {
		t.Fatal(err)
	}
	return last.Header.Revision
}

func mustCompact(t *testing.T, c *Client, revision int64) {
	t.Helper()
	for _, want := range []bool{true, false} {
		if did, err := c.Compact(soon(t), revision); err != nil || did != want {
			t.Fatalf("compacted: %v, %v; want %v", did, err, want)
		}
	}
}

func statusOf(t *testing.T, c *Client, of Config) Status {
	t.Helper()
	s, err := c.Status(soon(t), of.ClientURL)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestDefragmentShrinksAMemberThatCompactsLate(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	// Not physical: the pages are freed in the background, as on every member but the one that was asked.
	if _, err := c.c.Compact(soon(t), garbage(t, c)); err != nil {
		t.Fatal(err)
	}
	if err := c.Defragment(soon(t), cs[0].ClientURL); err != nil {
		t.Fatal(err)
	}
	if d, _ := statusOf(t, c, cs[0]).Database(); d.Size > 1<<20 || d.Quota != cs[0].QuotaBytes {
		t.Errorf("%+v", d)
	}
}

func TestRecountCountsFreedPages(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	const puts, each = 100, 20_000
	for range puts {
		if _, err := c.c.Put(soon(t), "key", strings.Repeat("x", each)); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Fence(soon(t)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.c.Compact(soon(t), puts+1); err != nil {
		t.Fatal(err)
	}
	if err := c.Recount(soon(t)); err != nil {
		t.Fatal(err)
	}
	if s := statusOf(t, c, cs[0]); s.DBInUse > puts*each/4 {
		t.Errorf("%d bytes in use, want little", s.DBInUse)
	}
}

// An open snapshot keeps a defragmentation from ending, as a slow card would.
func TestChildTellsOfALongDefragmentation(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	child, c := children[0], dial(t, cs...)
	mustCompact(t, c, garbage(t, c))
	for next(t, child, EventSpace).Space.Size < garbageBytes {
	}
	// A fixed window, or gRPC would buffer the whole snapshot.
	conn, err := grpc.NewClient(strings.TrimPrefix(cs[0].ClientURL, "http://"), grpc.WithNoProxy(),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithStaticStreamWindowSize(64<<10))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	snapshot, err := pb.NewMaintenanceClient(conn).Snapshot(t.Context(), &pb.SnapshotRequest{})
	if err == nil {
		_, err = snapshot.Recv()
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Defragment(); err != nil {
		t.Fatal(err)
	}
	next(t, child, EventDefragmenting)
	conn.Close()
	if s := next(t, child, EventSpace).Space; s.Defragmenting || s.Size > 1<<20 || s.DiskFree == 0 || s.Revision < 2 {
		t.Errorf("afterwards: %+v", s)
	}
}

func TestStartDefragmentsOnRequest(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	c := dial(t, cs...)
	mustCompact(t, c, garbage(t, c))
	for _, defragment := range []bool{false, true} {
		if err := children[0].Stop(soon(t)); err != nil {
			t.Fatal(err)
		}
		again := restarted(cs[0])
		again.Defragment = defragment
		children, _ = spawnAll(t, []Config{again})
		if s := statusOf(t, dial(t, again), again); (s.DBSize < 1<<20) != defragment {
			t.Errorf("Defragment %v: the database has %d bytes", defragment, s.DBSize)
		}
	}
}

func TestHistoryIsTheRetention(t *testing.T) {
	c := members(t, 1, TLSFiles{})[0]
	c.History = 90 * time.Minute
	if e, err := embedConfig(c, zap.NewNop()); err != nil || e.AutoCompactionRetention != "1h30m0s" {
		t.Errorf("%+v, %v", e, err)
	}
}
