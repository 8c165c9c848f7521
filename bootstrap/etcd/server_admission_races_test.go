package etcd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"muster/bootstrap/etcd/internal/admission"
)

// gatedMember runs in the test's process, so that the test can see which calls pass the memory check. Its gate assumes
// a board of 2 MiB, on which a response of one large value is too much.
type gatedMember struct {
	server *etcdserver.EtcdServer
	gate   *admission.Gate
	client *clientv3.Client
	conn   *grpc.ClientConn
	// While holding is set, a call that has passed the check gets errAdmitted instead of reaching etcd.
	holding atomic.Bool
}

var errAdmitted = status.Error(codes.Aborted, "the call has passed the memory check")

const largeValue = 600_000

func newGatedMember(t *testing.T) *gatedMember {
	t.Helper()
	c := members(t, 1, TLSFiles{})[0]
	config, err := embedConfig(c, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	m := &gatedMember{gate: admission.New(2<<20, admission.Space{})}
	hold := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if m.holding.Load() {
			return nil, errAdmitted
		}
		return next(ctx, request)
	}
	config.GRPCAdditionalServerOptions = append(m.gate.Options(), grpc.ChainUnaryInterceptor(hold))
	e, err := embed.StartEtcd(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Close)
	m.server = e.Server
	m.gate.Start(e.Server, func(map[string]bool) {})
	<-e.Server.ReadyNotify()
	eventually(t, "the first scan has ended", func() bool { _, known := m.gate.Load(); return known })
	m.client = dial(t, c).c
	m.conn = m.client.ActiveConnection()
	return m
}

func (m *gatedMember) mustPut(t *testing.T, prefix string, keys, bytes int) {
	t.Helper()
	if err := putKeys(t, m.client, prefix, keys, bytes); err != nil {
		t.Fatal(err)
	}
}

// A call that is not permitted is not sized. If it went on to etcd, it could meet a permission that was granted
// meanwhile.
func TestForbiddenCallIsNotAdmitted(t *testing.T) {
	t.Parallel()
	m := newGatedMember(t)
	m.mustPut(t, "k/", 1, largeValue)
	m.mustPut(t, "k/small", 1000, 1)
	ctx, users := soon(t), m.client.Auth
	if err := errors.Join(failure(users.UserAdd(ctx, "root", "secret")), failure(users.UserGrantRole(ctx, "root", "root")),
		failure(users.UserAdd(ctx, "web", "secret")), failure(users.RoleAdd(ctx, "web")),
		failure(users.UserGrantRole(ctx, "web", "web")), failure(users.AuthEnable(ctx))); err != nil {
		t.Fatal(err)
	}
	login, err := users.Authenticate(ctx, "web", "secret")
	if err != nil {
		t.Fatal(err)
	}
	with := func(token string) context.Context {
		return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
	}
	kv, key, from, end := pb.NewKVClient(m.conn), []byte("k/000000"), []byte("k/"), []byte("k0")
	calls := map[string]func(context.Context) error{
		"a deletion": func(ctx context.Context) error {
			return failure(kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: from, RangeEnd: end}))
		},
		"a read": func(ctx context.Context) error {
			return failure(kv.Range(ctx, &pb.RangeRequest{Key: from, RangeEnd: end}))
		},
		"a put that returns the old value": func(ctx context.Context) error {
			return failure(kv.Put(ctx, &pb.PutRequest{Key: key, PrevKv: true}))
		},
		"a lock": func(ctx context.Context) error {
			return failure(v3lockpb.NewLockClient(m.conn).Lock(ctx, &v3lockpb.LockRequest{Name: []byte("k")}))
		},
	}
	m.holding.Store(true)
	for name, call := range calls {
		for caller, want := range map[context.Context]error{
			with(login.Token): rpctypes.ErrGRPCPermissionDenied,
			with("unknown.1"): rpctypes.ErrGRPCInvalidAuthToken,
			ctx:               rpctypes.ErrGRPCUserEmpty,
		} {
			if err := call(caller); !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", name, err, want)
			}
		}
	}

	// A member that has not applied a permission yet must not deny the call.
	resume := m.lag(t, func() error {
		return failure(m.server.RoleGrantPermission(m.server.AuthStore().WithRoot(ctx), &pb.AuthRoleGrantPermissionRequest{
			Name: "web", Perm: &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: from, RangeEnd: end}}))
	})
	for name, call := range calls {
		if err := briefly(with(login.Token), call); status.Code(err) != codes.DeadlineExceeded {
			t.Errorf("%s, while the permission is on its way: %v", name, err)
		}
	}
	resume()
	for name, call := range calls {
		if err := call(with(login.Token)); status.Code(err) != codes.ResourceExhausted {
			t.Errorf("%s, with the permission: %v", name, err)
		}
	}
}

// lag lets a write be committed, and keeps the member from applying it until resume is called.
func (m *gatedMember) lag(t *testing.T, write func() error) (resume func()) {
	t.Helper()
	database := m.server.Backend().BatchTx()
	database.LockOutsideApply()
	before, written := m.server.CommittedIndex(), make(chan struct{})
	go func() {
		defer close(written)
		_ = write() // it is applied even if etcd has given up waiting
	}()
	resume = sync.OnceFunc(func() {
		database.Unlock()
		<-written
	})
	t.Cleanup(resume)
	eventually(t, "the write is committed", func() bool { return m.server.CommittedIndex() > before })
	return resume
}

// briefly makes a call that is expected to wait, and gives it up.
func briefly(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	return call(ctx)
}

// The member may reach the revision between the check and the read.
func TestFutureRevisionIsNotAdmitted(t *testing.T) {
	t.Parallel()
	m := newGatedMember(t)
	m.mustPut(t, "k/", 3, largeValue)
	m.mustPut(t, "small/", 3, 1)
	next := clientv3.WithRev(m.server.KV().Rev() + 1)
	all := clientv3.OpGet("k/", clientv3.WithPrefix(), next)
	few := clientv3.OpGet("small/", clientv3.WithPrefix(), next)
	// etcd does not look at the revision in a branch that it does not take.
	mustDo(t, m.client, clientv3.OpTxn(nil, nil, []clientv3.Op{few}))

	m.holding.Store(true)
	if _, err := m.client.Do(soon(t), all); !errors.Is(err, rpctypes.ErrFutureRev) {
		t.Errorf("a read: %v", err)
	}
	for name, ops := range map[string][]clientv3.Op{
		"a transaction that only reads": {all},
		"a transaction that writes":     {all, clientv3.OpPut("new", "")},
	} {
		if _, err := m.client.Txn(soon(t)).Then(ops...).Commit(); !advises(err, "fewer keys") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLaggingMemberDoesNotSizeByOldData(t *testing.T) {
	t.Parallel()
	m := newGatedMember(t)
	ctx, name, key := soon(t), []byte("k"), []byte("k/large")
	elections := v3electionpb.NewElectionClient(m.conn)
	calls := map[string]func(context.Context) error{
		"a lock": func(ctx context.Context) error {
			return failure(v3lockpb.NewLockClient(m.conn).Lock(ctx, &v3lockpb.LockRequest{Name: name}))
		},
		"a campaign": func(ctx context.Context) error {
			return failure(elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name}))
		},
		"a query for the leader": func(ctx context.Context) error {
			return failure(elections.Leader(ctx, &v3electionpb.LeaderRequest{Name: name}))
		},
		"a read of one key": func(ctx context.Context) error {
			return failure(pb.NewKVClient(m.conn).Range(ctx, &pb.RangeRequest{Key: key}))
		},
		"a transaction that reads one key": func(ctx context.Context) error {
			read := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: key}}}
			return failure(pb.NewKVClient(m.conn).Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{read}}))
		},
	}
	m.holding.Store(true)
	for name, call := range calls {
		if err := call(ctx); !errors.Is(err, errAdmitted) {
			t.Fatalf("%s, without any data: %v", name, err)
		}
	}
	resume := m.lag(t, func() error {
		return failure(m.server.Put(ctx, &pb.PutRequest{Key: key, Value: make([]byte, largeValue)}))
	})
	for name, call := range calls {
		eventually(t, name+" waits for the member", func() bool {
			return status.Code(briefly(t.Context(), call)) == codes.DeadlineExceeded
		})
	}
	resume()
	for name, call := range calls {
		if err := call(ctx); status.Code(err) != codes.ResourceExhausted {
			t.Errorf("%s, once the member has the data: %v", name, err)
		}
	}
}

// The statistics are out of date here because nothing asks for them, as they are just after a database was received.
func TestDeletionIsSizedByItsOwnNames(t *testing.T) {
	t.Parallel()
	m := newGatedMember(t)
	m.mustPut(t, "long/"+strings.Repeat("n", 1000), 200, 1)
	m.mustPut(t, "short/", 200, 1)
	if _, err := m.client.Delete(soon(t), "long/", clientv3.WithPrefix()); !advises(err, "200 keys") {
		t.Errorf("long names: %v", err)
	}
	mustDo(t, m.client, clientv3.OpDelete("short/", clientv3.WithPrefix()))
}

// A stopping server no longer lets the gate read its keys, so a large call seems small. etcd could still propose it.
func TestStoppingServerAdmitsNoUnsizedCall(t *testing.T) {
	t.Parallel()
	m := newGatedMember(t)
	m.mustPut(t, "k/", 1, largeValue)
	read := &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("k/000000")}}}
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("new")}}}
	large := &pb.TxnRequest{Success: append(slices.Repeat([]*pb.RequestOp{read}, 10), put)}

	// The server waits for this goroutine before it closes its database.
	m.server.GoAttach(func() { <-t.Context().Done() })
	m.holding.Store(true)
	go m.server.HardStop()
	var err error
	eventually(t, "the gate has noticed the stop", func() bool {
		_, err = pb.NewKVClient(m.conn).Txn(soon(t), large)
		return !advises(err, "fewer keys")
	})
	if !errors.Is(err, rpctypes.ErrGRPCStopped) {
		t.Errorf("a large write: %v", err)
	}
}
