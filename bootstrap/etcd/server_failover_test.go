package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"

	"muster/internal/testproc"
)

// TestCallsEndWhenTheLeaderFallsSilent needs no clock. etcd by itself names the leader's failure only on the member
// that has won the election, and lets a call about a lease time out; here both survivors must do better.
func TestCallsEndWhenTheLeaderFallsSilent(t *testing.T) {
	t.Parallel()
	t.Run("with the memory check", func(t *testing.T) { silenceTheLeader(t, 1<<30) })
	t.Run("without it", func(t *testing.T) { silenceTheLeader(t, 0) })
}

func silenceTheLeader(t *testing.T, memory int64) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	for i := range cs {
		cs[i].BoardMemory = memory
		// All calls must begin before the survivors miss their leader, also on a busy machine.
		cs[i].Gateway, cs[i].Election = true, 2*time.Second
	}
	children, _ := spawnAll(t, cs)
	ctx, all := soon(t), dial(t, cs...)
	leader := awaitLeader(ctx, t, all, cs)
	grant := func() int64 {
		lease, err := all.c.Grant(ctx, 600)
		if err != nil {
			t.Fatal(err)
		}
		return int64(lease.ID)
	}
	holder, waiter := grant(), grant()
	var survivors []*Client
	for _, c := range slices.Delete(slices.Clone(cs), leader, leader+1) {
		survivors = append(survivors, dial(t, c))
		if _, err := survivors[len(survivors)-1].Revision(ctx); err != nil {
			t.Fatal(err)
		}
	}
	locks := v3lockpb.NewLockClient(survivors[0].c.ActiveConnection())
	held, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("held"), Lease: holder})
	if err != nil {
		t.Fatal(err)
	}
	locked := make(chan error, 1)
	go func() { locked <- failure(locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("held"), Lease: waiter})) }()
	eventually(t, "the second client queues for the lock", func() bool {
		r, err := survivors[0].c.Get(ctx, "held/", clientv3.WithPrefix())
		return err == nil && r.Count == 2
	})
	// The waiting call makes one more read before it watches, and a change of the leader would end that read.
	eventually(t, "it watches the holder's key", func() bool {
		response, err := http.Get(survivors[0].c.Endpoints()[0] + "/metrics")
		if err != nil {
			return false
		}
		defer response.Body.Close()
		metrics, _ := io.ReadAll(response.Body)
		return strings.Contains(string(metrics), "\netcd_debugging_mvcc_watcher_total 1\n")
	})
	if _, err := survivors[0].c.Put(ctx, "before", "the failure"); err != nil {
		t.Fatal(err)
	}

	if err := testproc.Stop(children[leader].cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	defer kill(t, children[leader])
	var calls sync.WaitGroup
	var queued atomic.Int64
	for i, c := range survivors {
		for name, call := range lostWrites(ctx, c.c, holder) {
			calls.Go(func() {
				if err := rpctypes.Error(call()); !errors.Is(err, rpctypes.ErrTimeoutDueToLeaderFail) {
					t.Errorf("%s on survivor %d: %v, want %v", name, i, err, rpctypes.ErrTimeoutDueToLeaderFail)
				}
			})
		}
		for name, call := range queueingCalls(ctx, c.c, fmt.Sprint("queue", i), holder) {
			calls.Go(func() {
				err := rpctypes.Error(call())
				if err == nil && memory > 0 {
					queued.Add(1) // the memory check has kept it waiting for the new leader, so it was not lost
					return
				}
				if !errors.Is(err, rpctypes.ErrTimeoutDueToLeaderFail) {
					t.Errorf("%s on survivor %d: %v, want %v", name, i, err, rpctypes.ErrTimeoutDueToLeaderFail)
				}
			})
		}
		for name, call := range repeatedReads(ctx, c.c, holder) {
			calls.Go(func() {
				if err := call(); err != nil {
					t.Errorf("%s on survivor %d: %v", name, i, err)
				}
			})
		}
	}
	calls.Wait()

	if r, err := survivors[0].c.Get(ctx, "lost", clientv3.WithPrefix()); err != nil || r.Count != 0 {
		t.Errorf("a write was repeated: %v, %v", r, err)
	}
	if r, err := survivors[0].c.Get(ctx, "queue", clientv3.WithPrefix()); err != nil || r.Count != queued.Load() {
		t.Errorf("%d locks and campaigns have succeeded, but the keys are %v, %v", queued.Load(), r, err)
	}
	if _, err := locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: held.Key}); err != nil {
		t.Fatal(err)
	}
	if err := <-locked; err != nil {
		t.Errorf("the client that waited for a lock lost its place: %v", err)
	}
}

// TestLeadersOwnWritesOutlastAHandOver: raft drops what the leader proposes while it hands over.
func TestLeadersOwnWritesOutlastAHandOver(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})
	for i := range cs {
		cs[i].Election = 2 * time.Second
	}
	children, _ := spawnAll(t, cs)
	ctx, all := soon(t), dial(t, cs...)
	leader := awaitLeader(ctx, t, all, cs)
	successor := (leader + 1) % len(cs)
	to, err := all.Status(ctx, cs[successor].ClientURL)
	if err != nil {
		t.Fatal(err)
	}
	// The hand-over to a frozen member lasts until raft gives it up, after an election timeout.
	if err := testproc.Stop(children[successor].cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	defer kill(t, children[successor])
	c := dial(t, cs[leader])
	moved := make(chan error, 1)
	go func() { moved <- c.MoveLeader(ctx, cs[leader].ClientURL, to.MemberID) }()
	var acknowledged int64
	for ; len(moved) == 0; acknowledged++ {
		if _, err := c.c.Put(ctx, "key", "value"); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := c.c.Get(ctx, "key"); err != nil || r.Kvs[0].Version != acknowledged {
		t.Errorf("after %d puts: %v, %v", acknowledged, r, err)
	}
}

// awaitLeader returns the index of the member that leads.
func awaitLeader(ctx context.Context, t *testing.T, all *Client, cs []Config) (leader int) {
	t.Helper()
	eventually(t, "a member leads", func() bool {
		leader = slices.IndexFunc(cs, func(c Config) bool {
			s, err := all.Status(ctx, c.ClientURL)
			return err == nil && s.Leader == s.MemberID
		})
		return leader >= 0
	})
	return leader
}

func failure[T any](_ T, err error) error { return err }

// lostWrites are calls that pass through the log. Those of the stock client show that it does not repeat them.
func lostWrites(ctx context.Context, c *clientv3.Client, lease int64) map[string]func() error {
	conn, lost := c.ActiveConnection(), []byte("lost")
	leases, locks := pb.NewLeaseClient(conn), v3lockpb.NewLockClient(conn)
	return map[string]func() error{
		"put":       func() error { return failure(c.Put(ctx, "lost", "")) },
		"large put": func() error { return failure(c.Put(ctx, "lost", strings.Repeat("x", 64<<10))) },
		"delete":    func() error { return failure(c.Delete(ctx, "before")) },
		"txn":       func() error { return failure(c.Txn(ctx).Then(clientv3.OpPut("lost", "")).Commit()) },
		"compact":   func() error { return failure(c.Compact(ctx, 2)) },
		"grant":     func() error { return failure(leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 60})) },
		"revoke":    func() error { return failure(leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease})) },
		"add role":  func() error { return failure(c.RoleAdd(ctx, "lost")) },
		"alarms":    func() error { return failure(pb.NewMaintenanceClient(conn).Alarm(ctx, &pb.AlarmRequest{})) },
		"member":    func() error { return failure(c.MemberUpdate(ctx, 1, []string{"http://127.0.0.1:1"})) },
		"unlock":    func() error { return failure(locks.Unlock(ctx, &v3lockpb.UnlockRequest{Key: lost})) },
		// On a busy machine, hashing a password can outlast the election, and then the write is not lost.
		"add user": func() error {
			return failure(c.UserAddWithOptions(ctx, "lost", "", &clientv3.UserAddOptions{NoPassword: true}))
		},
		"JSON put": func() error { return postJSON(ctx, c.Endpoints()[0]+"/v3/kv/put", `{"key":"bG9zdA=="}`) },
	}
}

// queueingCalls are a lock and a campaign that nobody else competes for.
func queueingCalls(ctx context.Context, c *clientv3.Client, prefix string, lease int64) map[string]func() error {
	conn := c.ActiveConnection()
	return map[string]func() error{
		"lock": func() error {
			return failure(v3lockpb.NewLockClient(conn).Lock(ctx,
				&v3lockpb.LockRequest{Name: []byte(prefix + "-lock"), Lease: lease}))
		},
		"campaign": func() error {
			return failure(v3electionpb.NewElectionClient(conn).Campaign(ctx,
				&v3electionpb.CampaignRequest{Name: []byte(prefix + "-election"), Lease: lease}))
		},
	}
}

// repeatedReads bypass the stock client, which would repeat some of them itself.
func repeatedReads(ctx context.Context, c *clientv3.Client, lease int64) map[string]func() error {
	conn := c.ActiveConnection()
	leases := pb.NewLeaseClient(conn)
	return map[string]func() error{
		"range": func() error { return failure(pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("k")})) },
		"txn":   func() error { return failure(c.Txn(ctx).Then(clientv3.OpGet("k")).Commit()) },
		"members": func() error {
			return failure(pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{Linearizable: true}))
		},
		"time to live": func() error {
			return failure(leases.LeaseTimeToLive(ctx, &pb.LeaseTimeToLiveRequest{ID: lease}))
		},
		"streamed range": func() error { return readStream(ctx, conn, []byte("k")) },
		"JSON range":     func() error { return postJSON(ctx, c.Endpoints()[0]+"/v3/kv/range", `{"key":"aw=="}`) },
		"keep alive": func() error {
			stream, err := leases.LeaseKeepAlive(ctx)
			if err != nil {
				return err
			}
			// The second lease does not exist. Each renewal gets one answer, in order.
			ids := []int64{lease, 1, lease}
			for _, id := range ids {
				if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: id}); err != nil {
					return err
				}
			}
			for _, id := range ids {
				if r, err := stream.Recv(); err != nil || r.ID != id || (r.TTL > 0) != (id == lease) {
					return fmt.Errorf("renewal of %x: %v, %v", id, r, err)
				}
			}
			return stream.CloseSend()
		},
	}
}

func postJSON(ctx context.Context, url, body string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case err != nil || response.StatusCode == http.StatusOK:
		return err
	case response.StatusCode == http.StatusServiceUnavailable &&
		strings.Contains(string(text), rpctypes.ErrTimeoutDueToLeaderFail.Error()):
		return rpctypes.ErrGRPCTimeoutDueToLeaderFail
	}
	return fmt.Errorf("%s: %s", response.Status, text)
}
