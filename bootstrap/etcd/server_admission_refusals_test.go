package etcd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/bootstrap"
)

// wantNoStorm fails if the tries of some loops have come more often than twice a second each. A busy machine only makes
// them rarer.
func wantNoStorm(t *testing.T, tries, loops int64, began time.Time) {
	t.Helper()
	took := time.Since(began)
	if most := loops * int64(1+took/(time.Second/2)); tries > most {
		t.Errorf("%d tries in %v, want at most %d", tries, took, most)
	}
}

// countingClient is etcd's client, and counts the streams that it opens.
func countingClient(t *testing.T, config clientv3.Config) (*clientv3.Client, *atomic.Int64) {
	t.Helper()
	var streams atomic.Int64
	config.Logger = zap.NewNop()
	config.DialOptions = []grpc.DialOption{grpc.WithNoProxy(), grpc.WithChainStreamInterceptor(func(ctx context.Context,
		desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer,
		options ...grpc.CallOption) (grpc.ClientStream, error) {
		streams.Add(1)
		return open(ctx, desc, conn, method, options...)
	})}
	client, err := clientv3.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client, &streams
}

func TestRefusedStreamsCauseNoStorm(t *testing.T) {
	const memory, refused = 32 << 20, 10
	g := newGuardedCluster(t, 1)
	g.must(g.children[0].Stop(soon(t)))
	config := restarted(g.configs[0])
	config.BoardMemory = memory
	spawnAll(t, []Config{config})
	identity, err := clientTLS(TLSFiles{CA: config.CA, Cert: config.Cert, Key: config.Key})
	g.must(err)
	client, streams := countingClient(t, clientv3.Config{Endpoints: []string{config.ClientURL}, TLS: identity,
		Username: "web", Password: "secret"})
	logIndex := func() uint64 {
		status, err := g.admin.c.Status(soon(t), config.ClientURL)
		g.must(err)
		return status.RaftIndex
	}
	created := make(chan error, refused)
	watch := func(ctx context.Context) {
		r := <-clientv3.NewWatcher(client).Watch(ctx, "app/k", clientv3.WithCreatedNotify())
		created <- r.Err()
	}
	first, closeFirst := context.WithCancel(t.Context())
	defer closeFirst()
	for range bootstrap.LoadLimit(memory).Streams {
		watch(first)
		g.must(<-created)
	}

	index, began := logIndex(), time.Now()
	streams.Store(0)
	for range refused {
		go watch(t.Context())
	}
	eventually(t, "the streams are tried again", func() bool { return streams.Load() >= 4*refused })
	wantNoStorm(t, streams.Load(), refused, began)
	if grown := logIndex() - index; grown > 0 {
		t.Errorf("the raft log has grown by %d entries", grown)
	}
	closeFirst()
	eventually(t, "the streams get the room that is free", func() bool { return len(created) == refused })
	for range refused {
		g.must(<-created)
	}
}

// TestRepeatedLoginIsStillChecked: only the holder of a ticket, with the present password, is spared the raft log.
func TestRepeatedLoginIsStillChecked(t *testing.T) {
	g := newGuardedCluster(t, 1)
	g.must(g.admin.SetUser(soon(t), "other", "secret", webGrants))
	held := g.logIn(0, "secret")
	again := func(user, password string) (string, error) {
		r, err := pb.NewAuthClient(g.conns[0]).Authenticate(g.with(held), &pb.AuthenticateRequest{Name: user, Password: password})
		return r.GetToken(), rpctypes.Error(err)
	}
	if token, err := again("web", "secret"); token != held {
		t.Errorf("the same login: %q, %v", token, err)
	}
	if token, err := again("other", "secret"); token == held || err != nil {
		t.Errorf("another user: %q, %v", token, err)
	}
	if _, err := again("web", "wrong"); err != rpctypes.ErrAuthFailed {
		t.Errorf("a wrong password: %v", err)
	}
	g.must(g.admin.SetUser(soon(t), "web", "new", webGrants))
	if _, err := again("web", "secret"); err != rpctypes.ErrAuthFailed {
		t.Errorf("the former password: %v", err)
	}
}

// TestRefusalsCauseNoStorm repeats each refused request without a pause.
func TestRefusalsCauseNoStorm(t *testing.T) {
	const memory = 32 << 20
	config := members(t, 1, TLSFiles{})[0]
	config.BoardMemory, config.Gateway = memory, true
	client := filledMember(t, config, "k", 50, 200_000)
	post := func(path, body string) error {
		request, _ := http.NewRequestWithContext(soon(t), http.MethodPost, config.ClientURL+path, strings.NewReader(body))
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		answer := make([]byte, 1000)
		n, _ := io.ReadAtLeast(response.Body, answer, 100)
		return fmt.Errorf("%s", answer[:n])
	}
	// The reserve for modest clients is used up too.
	for watcher, n := client, int64(0); n < bootstrap.LoadLimit(memory).Watches*4/3; n++ {
		if beyond := n - bootstrap.LoadLimit(memory).Watches; beyond >= 0 && beyond%32 == 0 {
			watcher = dial(t, config).c
		}
		w := watcher.Watch(t.Context(), fmt.Sprint("w", n), clientv3.WithCreatedNotify())
		if r := <-w; r.Err() != nil {
			t.Fatal(r.Err())
		}
	}
	all := clientv3.OpGet("k", clientv3.WithPrefix())
	for name, tt := range map[string]struct {
		advice string
		try    func() error
	}{
		"a read": {"fewer keys", func() error { return failure(client.Do(soon(t), all)) }},
		"a write": {"fewer keys", func() error {
			return failure(client.Txn(soon(t)).Then(all, clientv3.OpPut("new", "")).Commit())
		}},
		"a watch": {"Cancel some", func() error {
			r := <-client.Watch(t.Context(), "w")
			return r.Err()
		}},
		"a read in JSON":  {"fewer keys", func() error { return post("/v3/kv/range", `{"key":"aw==","range_end":"bA=="}`) }},
		"a watch in JSON": {"muster: ", func() error { return post("/v3/watch", `{"create_request":{"key":"dw=="}}`) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const tries = 4
			began := time.Now()
			for range tries {
				if err := tt.try(); !advises(err, tt.advice) {
					t.Fatal(err)
				}
			}
			wantNoStorm(t, tries, 1, began)
		})
	}
}
