package capacity

import (
	"context"
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/bootstrap"
	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/workload"
	"muster/internal/testtier"
)

var mixFor = flag.Duration("mix", 10*time.Minute, "how long all greedy clients run together")

const (
	// Under /mixed/, large values follow small ones.
	mixedSmall, mixedLarge = 1100, 120
)

// siege is three small voters, one of which has greedy clients and a modest one.
type siege struct {
	sizingRun
	target   *boards.Board
	identity *tls.Config
	dialed   atomic.Int64
}

func newSiege(t *testing.T) *siege {
	s := &siege{Fleet: fleet.New(t, 3).Within(5 * time.Minute), memory: fleet.SmallBoard}
	s.profile, s.roles = foundLimited(s.Fleet, fleet.SmallBoard)
	s.target, s.client = s.roles.Leader, s.ClientOf(s.roles.Followers[0])
	s.identity = s.TLSOf(s.target)
	return s
}

// TestSizingGreedyClients runs each greedy load alone, and then three at a time.
func TestSizingGreedyClients(t *testing.T) {
	if !*checkSizing {
		t.Skip("`make sizing` runs it")
	}
	s := newSiege(t)
	s.agent("access", "off") // with access control, the JSON gateway refuses a board's certificate before any limit applies
	s.store("/mixed/a", mixedSmall, 10)
	s.store("/mixed/b", mixedLarge, fill.LargeValue)
	s.store("/small/", 190_000, 10)
	for _, load := range greedyLoads {
		s.row(load.name, load.run)
	}
	s.row("requests without end beside reads", endlessBesideReads)
	s.row("mix", func(s *siege, ctx context.Context) error {
		end, seed := time.Now().Add(*mixFor), fleet.Seed(t, 1)
		return atOnce(3, func(n int) error {
			for order := rand.New(rand.NewPCG(seed, uint64(n))); time.Now().Before(end); {
				load := greedyLoads[order.IntN(len(greedyLoads))]
				ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
				t.Logf("%s: %.150v", load.name, load.run(s, ctx))
				cancel()
			}
			return nil
		})
	})
	s.Await("all are well", s.Boards(), outside.Settled(3, 0))
}

// TestSizingGrowth adds leases and keys until they are refused, and follows the advice.
func TestSizingGrowth(t *testing.T) {
	if !*checkSizing {
		t.Skip("`make sizing` runs it")
	}
	s, limit := newSiege(t), bootstrap.LoadLimit(fleet.SmallBoard)
	s.row("keys on one lease", func(s *siege, ctx context.Context) error {
		lease, err := s.client.Grant(ctx, 3600)
		if err != nil {
			return err
		}
		full := putMany(ctx, s.client, "/leased/", int(limit.Keys), 1, clientv3.WithLease(lease.ID))
		listed := s.clients(ctx, 24, func(c *clientv3.Client) error {
			return inTurn(func() error { return fleet.ErrorOf(c.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())) })
		})
		return errors.Join(wantRefusal(full, "Use a new lease"), listed, s.revoke(ctx, lease.ID, "/leased/"))
	})
	s.compact()
	s.row("leases", func(s *siege, ctx context.Context) error {
		full := atOnce(200, func(int) (err error) {
			for n := int64(0); err == nil && n < limit.Leases/100; n++ {
				_, err = s.client.Grant(ctx, 3600)
			}
			return err
		})
		return errors.Join(wantRefusal(full, "share a lease"),
			s.clients(ctx, 100, func(c *clientv3.Client) error {
				return inTurn(func() error { return fleet.ErrorOf(c.Leases(ctx)) })
			}))
	})
	s.row("keys", func(s *siege, ctx context.Context) error {
		return wantRefusal(putMany(ctx, s.client, "/small/", 2*int(limit.Keys), 1), "agent delete --compact")
	})
	s.row("deleting all keys", func(s *siege, ctx context.Context) error {
		return wantRefusal(fleet.ErrorOf(s.client.Delete(ctx, "/small/", clientv3.WithPrefix())), "agent delete")
	})
	s.step("the largest deletion, and a start that replays it", func() {
		late := s.roles.Followers[1]
		client := s.ClientOf(late)
		late.PowerCut()
		most := clientv3.WithRange("/small/0220000")
		if err := unless(fleet.ErrorOf(s.client.Delete(t.Context(), "/small/", most)), "request timed out"); err != nil {
			t.Fatal(err)
		}
		for _, b := range s.Running() {
			b.PowerCut()
		}
		s.Return(s.Boards()...)
		s.Eventually("the late member has deleted them too", func(ctx context.Context) error {
			left, err := client.Get(ctx, "/small/", most, clientv3.WithCountOnly())
			if err == nil && left.Count > 0 {
				return fmt.Errorf("%d keys are left", left.Count)
			}
			return err
		})
		s.Await("all are back", s.Boards(), outside.Settled(3, 0))
	})
	s.row("deleting in pieces", func(s *siege, ctx context.Context) error {
		s.agent("delete", "--yes", "--compact", "/small/")
		s.Eventually("new keys are taken", func(ctx context.Context) error { return putMany(ctx, s.client, "/new/", 1000, 1) })
		return nil
	})
}

// TestMemory_StreamsAndWatches is the short form of TestSizingGreedyClients.
func TestMemory_StreamsAndWatches(t *testing.T) {
	testtier.Long(t)
	s := newSiege(t)
	s.store("/mixed/a", mixedSmall, 10)
	s.store("/mixed/b", mixedLarge, fill.LargeValue)
	s.row("streamed reads", streamedReads)
	s.row("watches from the past", oldWatches)
}

// row runs a load beside a modest client, none of whose calls may be refused.
func (s *siege) row(name string, load func(*siege, context.Context) error) {
	whole := s.Fleet
	defer func() { s.Fleet = whole }()
	s.T.(*testing.T).Run(name, func(t *testing.T) {
		s.Fleet = whole.In(t)
		ctx, stop := context.WithTimeout(t.Context(), *mixFor+5*time.Minute)
		var modest sync.WaitGroup
		defer modest.Wait()
		defer stop()
		client := s.ClientOf(s.target)
		s.Eventually("the modest client writes", func(ctx context.Context) error {
			return fleet.ErrorOf(client.Put(ctx, "modest", ""))
		})
		modest.Go(func() { putModestly(ctx, t, client) })
		s.step(name, func() {
			if err := load(s, ctx); err != nil {
				t.Errorf("%.1000v", err)
			}
		})
	})
}

func putModestly(ctx context.Context, t *testing.T, client *clientv3.Client) {
	var longest time.Duration
	for n, lost := 0, 0; ; n++ {
		began := time.Now()
		_, err := client.Put(ctx, fmt.Sprint("modest/", began.UnixNano()), "1")
		switch longest = max(longest, time.Since(began)); {
		case ctx.Err() != nil:
			t.Logf("%d modest puts, %d of them timed out; the longest took %v", n, lost, longest.Round(time.Millisecond))
			return
		case err != nil && strings.HasPrefix(err.Error(), rpctypes.ErrTimeout.Error()):
			lost++ // the boards share this machine's processors with their clients
		case err != nil:
			t.Errorf("a modest put: %v", err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// revoke revokes a lease, and checks that its keys are gone. If that takes longer than etcd's request timeout, the client
// repeats the call and is told that the lease does not exist.
func (s *siege) revoke(ctx context.Context, lease clientv3.LeaseID, prefix string) error {
	if _, err := s.client.Revoke(ctx, lease); err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return err
	}
	left, err := s.client.Get(ctx, prefix, asPrefix, clientv3.WithCountOnly())
	if err == nil && left.Count > 0 {
		return fmt.Errorf("%d keys have outlived their lease", left.Count)
	}
	return err
}

func (s *siege) store(prefix string, keys, bytes int) {
	s.Eventually("keys are written", func(ctx context.Context) error { return putMany(ctx, s.client, prefix, keys, bytes) })
}

func putMany(ctx context.Context, c *clientv3.Client, prefix string, keys, bytes int, options ...clientv3.OpOption) error {
	value := strings.Repeat("x", bytes)
	for n := 0; n < keys; {
		var puts []clientv3.Op
		for ; n < keys && len(puts) < min(128, 1<<20/bytes); n++ {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%07d", prefix, n), value, options...))
		}
		if _, err := c.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// dial connects to the target, in turns at the member's own port and at the local endpoint.
func (s *siege) dial(d net.Dialer, network, _ string) (net.Conn, error) {
	if s.dialed.Add(1)%2 == 0 {
		return s.target.Dial(d, network, "127.0.0.1:2379")
	}
	return s.dialMember(d, network, "")
}

// dialMember is for maintenance calls. They block the member, so the local endpoint may move their clients to another.
func (s *siege) dialMember(d net.Dialer, network, _ string) (net.Conn, error) {
	return s.Dial(d, network, net.JoinHostPort(s.target.Address(), "2379"))
}

// clients runs n clients at once. Each has its own connection, which stays open until ctx ends.
func (s *siege) clients(ctx context.Context, n int, do func(*clientv3.Client) error) error {
	return s.clientsThrough(ctx, s.dial, n, do)
}

func (s *siege) clientsThrough(ctx context.Context, dial workload.Dial, n int, do func(*clientv3.Client) error) error {
	return atOnce(n, func(int) error {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{"https://127.0.0.1:2379"}, TLS: s.identity, Context: ctx,
			Logger: zap.NewNop(), DialOptions: []grpc.DialOption{dial.Option()}})
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = c.Close() })
		return do(c)
	})
}

// post calls the JSON gateway over a new connection, which stays open until the body is read or ctx ends.
func (s *siege) post(ctx context.Context, path string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://127.0.0.1:2379/v3/"+path, body)
	if err != nil {
		return nil, err
	}
	dial := func(context.Context, string, string) (net.Conn, error) { return s.dial(net.Dialer{}, "tcp", "") }
	return (&http.Transport{DialContext: dial, TLSClientConfig: s.identity, DisableKeepAlives: true}).RoundTrip(request)
}

func atOnce(n int, do func(int) error) error {
	numbers := make([]int, n)
	for i := range numbers {
		numbers[i] = i
	}
	_, err := atonce.Ask(numbers, func(i int) (bool, error) { return true, do(i) })
	return err
}

// unless returns err unless it has one of these texts.
func unless(err error, texts ...string) error {
	if err != nil && slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) }) {
		return nil
	}
	return err
}

// wantRefusal wants an error with some advice.
func wantRefusal(err error, advice string) error {
	if err == nil {
		return fmt.Errorf("nothing was refused with %q", advice)
	}
	return unless(err, advice)
}

// inTurn repeats a call that has waited in vain for memory. How many get it within 20 s depends on the machine's speed.
func inTurn(call func() error) error {
	for attempt := 1; ; attempt++ {
		if err := call(); err == nil || attempt == 6 || !strings.Contains(err.Error(), "more than this member can spare") {
			return err
		}
	}
}
