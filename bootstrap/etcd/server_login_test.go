package etcd

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	"muster/internal/testproc"
)

var webGrants = []Grant{{Prefix: "app/", Read: true, Write: true}}

// guardedCluster has access control on, and the user web with the password "secret".
type guardedCluster struct {
	t        *testing.T
	configs  []Config
	children []*Child
	admin    *Client
	// conns has one connection for each member. Unlike etcd's client, it neither repeats calls nor logs in again.
	conns []*grpc.ClientConn
}

func newGuardedCluster(t *testing.T, n int) *guardedCluster {
	t.Helper()
	g := newOpenCluster(t, n)
	g.must(g.admin.SetUser(soon(t), "web", "secret", webGrants))
	g.must(failure(g.admin.EnableAccess(soon(t), nil)))
	return g
}

// newOpenCluster has no users yet.
func newOpenCluster(t *testing.T, n int) *guardedCluster {
	t.Helper()
	a := newAuthority(t)
	board, _ := a.board(t)
	root, _ := a.issue(t, RootUser, &x509.Certificate{})
	nameless, _ := a.issue(t, "", &x509.Certificate{})
	g := &guardedCluster{t: t, configs: members(t, n, board)}
	g.children, _ = spawnAll(t, g.configs)
	asRoot := slices.Clone(g.configs)
	asRoot[0].Cert, asRoot[0].Key = root.Cert, root.Key
	g.admin = dial(t, asRoot...)
	g.admin.timeout = bound
	config, err := clientTLS(nameless)
	g.must(err)
	for _, c := range g.configs {
		conn, err := grpc.NewClient(c.ClientURL[len("https://"):], grpc.WithNoProxy(),
			grpc.WithTransportCredentials(credentials.NewTLS(config)), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
		g.must(err)
		t.Cleanup(func() { conn.Close() })
		g.conns = append(g.conns, conn)
	}
	return g
}

func (g *guardedCluster) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

// logIn returns a token of the user web.
func (g *guardedCluster) logIn(member int, password string) string {
	g.t.Helper()
	r, err := pb.NewAuthClient(g.conns[member]).Authenticate(soon(g.t),
		&pb.AuthenticateRequest{Name: "web", Password: password})
	g.must(err)
	return r.Token
}

func (g *guardedCluster) with(token string) context.Context {
	return metadata.AppendToOutgoingContext(soon(g.t), rpctypes.TokenFieldNameGRPC, token)
}

func (g *guardedCluster) get(ctx context.Context, member int, key string) error {
	return rpctypes.Error(failure(pb.NewKVClient(g.conns[member]).Range(ctx, &pb.RangeRequest{Key: []byte(key)})))
}

// work makes one call of each kind that an application makes.
func (g *guardedCluster) work(ctx context.Context, member int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, key := g.conns[member], []byte("app/a")
	leases := pb.NewLeaseClient(conn)
	lease, err := leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 600})
	if err != nil {
		return err
	}
	renewals, err := leases.LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	return errors.Join(
		failure(pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: key, Lease: lease.ID})),
		g.get(ctx, member, string(key)),
		readStream(ctx, conn, key),
		renewals.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID}), failure(renewals.Recv()),
		failure(v3lockpb.NewLockClient(conn).Lock(ctx,
			&v3lockpb.LockRequest{Name: fmt.Append(key, lease.ID), Lease: lease.ID})),
		failure(leases.LeaseRevoke(ctx, &pb.LeaseRevokeRequest{ID: lease.ID})))
}

// readStream reads one key as a stream, which then has one message.
func readStream(ctx context.Context, conn *grpc.ClientConn, key []byte) error {
	stream, err := pb.NewKVClient(conn).RangeStream(ctx, &pb.RangeRequest{Key: key})
	if err != nil {
		return err
	}
	if _, err := stream.Recv(); err != nil {
		return fmt.Errorf("streamed read: %w", err)
	}
	if more, err := stream.Recv(); err != io.EOF {
		return fmt.Errorf("after the last message of a streamed read: %v, %v", more, err)
	}
	return nil
}

func addWatch(stream pb.Watch_WatchClient) error {
	if err := stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
		CreateRequest: &pb.WatchCreateRequest{Key: []byte("app/quiet")}}}); err != nil {
		return err
	}
	r, err := stream.Recv()
	if err == nil && r.Canceled {
		return errors.New(r.CancelReason)
	}
	return err
}

func TestLoginOutlivesItsMember(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 3)
	token := g.logIn(0, "secret")
	for i, child := range g.children {
		g.must(child.Stop(soon(t)))
		g.configs[i] = restarted(g.configs[i])
	}
	spawnAll(t, g.configs)
	for i, header := range [][]string{{"token", token}, {"authorization", token}, {"authorization", "Bearer " + token}} {
		ctx := metadata.AppendToOutgoingContext(soon(t), header...)
		if err := g.work(ctx, i); err != nil {
			t.Errorf("member %d: %v", i, err)
		}
		wants(t, "a key outside of the role", rpctypes.ErrPermissionDenied, g.get(ctx, i, "other"))
	}
}

// Switching access control off and on empties etcd's table of tokens while the stream stays open.
func TestLoginLastsInAnOpenStream(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 1)
	watches, err := pb.NewWatchClient(g.conns[0]).Watch(g.with(g.logIn(0, "secret")))
	g.must(err)
	g.must(addWatch(watches))
	g.must(failure(g.admin.DisableAccess(soon(t), nil)))
	g.must(addWatch(watches))
	g.must(failure(g.admin.EnableAccess(soon(t), nil)))
	g.must(addWatch(watches))
	g.must(g.admin.SetUser(soon(t), "web", "another", nil))
	if addWatch(watches) == nil {
		t.Error("an open stream adds watches after the password has changed")
	}
}

func TestLoginEnds(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 3)
	for name, end := range map[string]func() error{
		"new password":  func() error { return g.admin.SetUser(soon(t), "web", "another", nil) },
		"same password": func() error { return failure(g.admin.c.UserChangePassword(soon(t), "web", "secret")) },
		"user deleted":  func() error { return g.admin.RemoveUser(soon(t), "web") },
	} {
		ctx := g.with(g.logIn(0, "secret"))
		g.must(g.get(ctx, 1, "app/a"))
		g.must(end())
		for i := range g.conns {
			wants(t, name, rpctypes.ErrInvalidAuthToken, g.get(ctx, i, "app/a"))
		}
		g.must(g.admin.SetUser(soon(t), "web", "secret", webGrants))
		g.must(g.get(g.with(g.logIn(0, "secret")), 0, "app/a"))
		wants(t, name+", and the user as before", rpctypes.ErrInvalidAuthToken, g.get(ctx, 0, "app/a"))
	}
}

// etcd refuses the calls that are under way when any user or role changes.
func TestLoginIgnoresOtherUsers(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 1)
	token := g.logIn(0, "secret")
	var done atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer done.Store(true)
	for range 4 {
		clients.Go(func() {
			for !done.Load() {
				if err := g.work(g.with(token), 0); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for range 20 {
		g.must(g.admin.SetUser(soon(t), "other", "", webGrants))
		g.must(g.admin.RemoveUser(soon(t), "other"))
	}
}

func TestLoginDuringAFailover(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 3)
	var leader int
	eventually(t, "a member leads", func() bool {
		leader = slices.IndexFunc(g.configs, func(c Config) bool {
			s, err := g.admin.Status(soon(t), c.ClientURL)
			return err == nil && s.Leader == s.MemberID
		})
		return leader >= 0
	})
	ctx := g.with(g.logIn(leader, "secret"))
	g.must(testproc.Stop(g.children[leader].cmd.Process.Pid))
	defer kill(t, g.children[leader])
	moved := make(chan error, 1)
	go func() { moved <- g.get(ctx, (leader+1)%3, "app/a") }()
	g.logIn((leader+2)%3, "secret")
	g.must(<-moved)
}

// Each login costs a raft entry and a slow hash, so neither many clients nor a stale token may cause many.
func TestLoginIsRenewedOnce(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 1)
	stale := g.with(g.logIn(0, "secret"))
	g.must(g.admin.SetUser(soon(t), "web", "another", nil))
	valid := g.with(g.logIn(0, "another"))
	g.must(failure(g.admin.DisableAccess(soon(t), nil)))
	g.must(failure(g.admin.EnableAccess(soon(t), nil)))
	entries := func() uint64 {
		s, err := g.admin.c.Status(soon(t), g.configs[0].ClientURL)
		g.must(err)
		return s.RaftIndex
	}
	const n = 50
	before := entries()
	var clients sync.WaitGroup
	for range n {
		clients.Go(func() {
			if ok, refused := g.get(valid, 0, "app/a"), g.get(stale, 0, "app/a"); ok != nil || refused == nil {
				t.Errorf("valid token: %v; stale token: %v", ok, refused)
			}
		})
	}
	clients.Wait()
	// On a busy machine the failover adds barriers.
	if added := entries() - before; added == 0 || added > n/5 {
		t.Errorf("%d clients added %d entries to the log, want about one", n, added)
	}
}
