package capacity

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// In these scenarios, something changes between the memory check of a request and its execution. The data stays
// within the manual's limits.

// largeValues is how many large values make a database of 100 MB.
const largeValues = 100_000_000 / fill.LargeValue

func newSmallFleet(t *testing.T, voters int, memory int64) *sizingRun {
	testtier.Long(t)
	r := &sizingRun{Fleet: fleet.New(t, voters).Within(5 * time.Minute)}
	for _, b := range r.Boards() {
		b.LimitMemory(memory)
	}
	r.profile, r.roles = r.Found(fleet.Profile{Cluster: "lab", Boards: voters, Voters: voters, AutoTiming: true})
	r.client = r.ClientOf(r.roles.Leader)
	return r
}

func (r *sizingRun) put(prefix string, keys, bytes int) {
	r.Eventually("keys are written", func(ctx context.Context) error { return putMany(ctx, r.client, prefix, keys, bytes) })
}

// cutOff lets a follower miss all writes until Heal. Its clients still reach it.
func (r *sizingRun) cutOff(late *boards.Board) {
	for _, b := range fleet.Without(r.Boards(), late) {
		r.Drop(b.Index, late.Index, 2380)
		r.Drop(late.Index, b.Index, 2380)
	}
}

// race has some clients repeat a call until it succeeds or is refused for its size. Once they have failed as many times
// as there are clients, or have all ended, it calls change. It returns how many were refused.
func (r *sizingRun) race(clients int, call func(context.Context) error, change func()) (refused int) {
	ctx, stop := context.WithCancel(r.T.Context())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()
	var failures, refusals, ended atomic.Int64
	for range clients {
		callers.Go(func() {
			defer ended.Add(1)
			for ctx.Err() == nil {
				err := call(ctx)
				if err == nil {
					return
				}
				if strings.Contains(err.Error(), "muster: ") {
					refusals.Add(1)
					return
				}
				failures.Add(1)
			}
		})
	}
	await := func(what string, count *atomic.Int64) {
		r.Eventually(what, func(context.Context) error {
			r.MustNotRunOutOfMemory(what)
			if count.Load() < int64(clients) && ended.Load() < int64(clients) {
				return fmt.Errorf("%d of %d", count.Load(), clients)
			}
			return nil
		})
	}
	await("the clients try", &failures)
	change()
	await("the clients get their answers", &ended)
	r.T.Logf("%d of %d clients were refused", refusals.Load(), clients)
	return int(refusals.Load())
}

// A client keeps trying to delete keys that others watch, and is then given the permission.
func TestMemory_DeletionAsItsPermissionIsGranted(t *testing.T) {
	r := newSmallFleet(t, 1, fleet.SmallBoard)
	const keys, watches = 50_000, 200
	b := r.roles.Leader
	r.put("/data/", keys, 10)
	root := r.ClientOf(b)
	r.agent("etcdctl", "role", "add", "app")
	r.agent("etcdctl", "user", "add", "app:secret")
	r.agent("etcdctl", "user", "grant-role", "app", "app")
	app, err := clientv3.New(clientv3.Config{Endpoints: root.Endpoints(), TLS: r.TLSOf(b),
		Username: "app", Password: "secret",
		Logger: zap.NewNop(), DialOptions: []grpc.DialOption{workload.Dial(r.Dial).Option()}})
	if err != nil {
		t.Fatal(err)
	}
	defer app.Close()
	for range watches {
		events := root.Watch(t.Context(), "/data/", asPrefix, clientv3.WithCreatedNotify())
		<-events
		go func() {
			for range events {
			}
		}()
	}
	deletion := func(ctx context.Context) error { return fleet.ErrorOf(app.Delete(ctx, "/data/", asPrefix)) }
	grant := func() { r.agent("etcdctl", "role", "grant-permission", "app", "--prefix", "readwrite", "/data/") }
	r.step("the deletion", func() {
		// Not every grant arrives at the critical moment.
		const clients, rounds = 4, 15
		for range rounds {
			if r.race(clients, deletion, grant) != clients {
				t.Fatal("the deletion was not refused")
			}
			r.agent("etcdctl", "role", "revoke-permission", "app", "--prefix", "/data/")
		}
	})
}

// Clients keep asking for all keys at the next revision, and then that revision is written.
func TestMemory_ReadAsItsRevisionIsReached(t *testing.T) {
	r := newSmallFleet(t, 3, fleet.SmallBoard)
	r.put("/data/", largeValues, fill.LargeValue)
	client := r.ClientOf(r.roles.Followers[0])
	now, err := r.client.Get(t.Context(), "any")
	if err != nil {
		t.Fatal(err)
	}
	all := clientv3.OpGet("/data/", asPrefix, clientv3.WithRev(now.Header.Revision+1))
	read := func(ctx context.Context) error { return fleet.ErrorOf(client.Txn(ctx).Then(all).Commit()) }
	r.step("the reads", func() { r.race(8, read, func() { r.put("next", 1, 1) }) })
}

// Clients call a member while it is being sent the data that their calls will load.
func TestMemory_CallsAtALaggingMember(t *testing.T) {
	call := func(t *testing.T, clients int, do func(context.Context, *clientv3.Client) error) (refused int) {
		r := newSmallFleet(t, 3, fleet.SmallBoard)
		late := r.roles.Followers[0]
		client := r.ClientOf(late)
		r.cutOff(late)
		r.put("/data/", largeValues/2, fill.LargeValue)
		// The link keeps the transfer going for long enough to be seen.
		late.LimitLink(100_000_000)
		r.Heal()
		r.Eventually("the database is on its way", func(context.Context) error {
			files := late.List(fleet.StateDir + path.Dir(fleet.Database))
			if !slices.ContainsFunc(files, func(name string) bool { return strings.HasPrefix(name, "tmp") }) {
				return fmt.Errorf("the files are %v", files)
			}
			return nil
		})
		late.LimitLink(0)
		r.step("the calls", func() {
			refused = r.race(clients, func(ctx context.Context) error { return do(ctx, client) }, func() {})
		})
		return refused
	}
	t.Run("an election above the data", func(t *testing.T) {
		const clients = 24
		refused := call(t, clients, func(ctx context.Context, c *clientv3.Client) error {
			elections := v3electionpb.NewElectionClient(c.ActiveConnection())
			return fleet.ErrorOf(elections.Leader(ctx, &v3electionpb.LeaderRequest{Name: []byte("/data")}))
		})
		if refused != clients {
			t.Error("a call was not refused")
		}
	})
	t.Run("reads of one large value", func(t *testing.T) {
		call(t, 800, func(ctx context.Context, c *clientv3.Client) error {
			return fleet.ErrorOf(c.Get(ctx, "/data/0000050"))
		})
	})
	t.Run("transactions that read it", func(t *testing.T) {
		call(t, 800, func(ctx context.Context, c *clientv3.Client) error {
			return fleet.ErrorOf(c.Txn(ctx).Then(clientv3.OpGet("/data/0000050")).Commit())
		})
	})
}

// A client asks a member to delete keys with long names, which that member is about to receive with a whole database. The
// names fill the index almost to its limit.
func TestMemory_DeletionAfterAReceivedDatabase(t *testing.T) {
	testtier.Long(t)
	r := newSmallFleet(t, 3, 256<<20)
	late := r.roles.Followers[0]
	client := r.ClientOf(late)
	r.cutOff(late)
	r.put("/data/"+strings.Repeat("n", 3900), 16_000, 1)
	deletion := func(ctx context.Context) error { return fleet.ErrorOf(client.Delete(ctx, "/data/", asPrefix)) }
	r.step("the deletion", func() {
		if r.race(1, deletion, r.Heal) == 0 {
			t.Error("the deletion was not refused")
		}
	})
}
