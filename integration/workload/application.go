package workload

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"muster/internal/testtier"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
)

const holdPause = 500 * time.Millisecond

// Host is a board on which an application runs.
type Host struct {
	Name     string
	Dial     Dial
	ReadFile func(name string) ([]byte, error)
}

// IssueScript issues the certificates that Ledger.Application needs on a board.
const IssueScript = `agent cert issue app --role app/:rw --for nobody &&
agent cert issue "login-$(hostname)" --gateway --role app/:rw --for nobody`

// Client returns a client of the host's local endpoint with etcd's default settings. For each connection it reads the
// certificates that env names, and so needs no restart in a rotation.
func (h Host) Client(t testing.TB, env string) *clientv3.Client {
	t.Helper()
	secure := grpc.WithTransportCredentials(rereading{credentials.NewTLS(nil), h, env})
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{"127.0.0.1:2379"}, Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{h.Dial.Option(), secure}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// rereading is TLS with the certificates that a host has at the time of the handshake.
type rereading struct {
	credentials.TransportCredentials
	host Host
	env  string
}

func (r rereading) Clone() credentials.TransportCredentials { return r }

func (r rereading) ClientHandshake(ctx context.Context, server string, conn net.Conn) (net.Conn, credentials.AuthInfo,
	error) {
	identity, err := Identity(r.env, r.host.ReadFile)
	if err != nil {
		return nil, nil, err
	}
	return credentials.NewTLS(identity).ClientHandshake(ctx, server, conn)
}

func (h Host) env(t testing.TB, certificate string) string {
	t.Helper()
	env, err := h.ReadFile("/var/lib/muster-certs/" + certificate + "/env")
	if err != nil {
		t.Fatal(err)
	}
	return string(env)
}

// Application starts plain etcd clients on a host: a writer with its watch, a quiet watch, a lock's holder, and a
// lease's holder that logs in with a password.
func (l *Ledger) Application(h Host) {
	l.t.Helper()
	prefix, client := "app/"+h.Name+"/", h.Client(l.t, h.env(l.t, "app"))
	l.Follow(keyFeed(client, prefix+"busy", false))
	l.Follow(keyFeed(client, prefix+"quiet", true))
	lock := &lockHolder{ledger: l, client: client, key: prefix + "lock"}
	l.Repeat(Caller{Name: lock.key, Pause: holdPause, Call: lock.hold})
	env := h.env(l.t, "login-"+h.Name)
	user, noUser := Named(env, "USER")
	password, noPassword := Named(env, "PASSWORD")
	if noUser != nil || noPassword != nil {
		l.t.Fatalf("the gateway certificate of %s has no login", h.Name)
	}
	login := &loginHolder{ledger: l, client: h.Client(l.t, env), key: prefix + "login", user: user, password: password}
	l.Repeat(Caller{Name: login.key, Pause: holdPause, Call: login.hold})
}

func keyFeed(client *clientv3.Client, key string, quiet bool) Feed {
	return Feed{Name: key, Store: "etcd", Quiet: quiet,
		Write: func(ctx context.Context) (int64, error) {
			r, err := client.Put(ctx, key, "")
			if err != nil {
				return 0, err
			}
			return r.Header.Revision, nil
		},
		Watch: func(ctx context.Context, after int64, seen func(int64)) error {
			for r := range client.Watch(ctx, key, clientv3.WithRev(after+1), clientv3.WithProgressNotify()) {
				if r.Err() != nil {
					return r.Err()
				}
				for _, event := range r.Events {
					seen(event.Kv.ModRevision)
				}
			}
			return errors.New("the client closed the watch")
		}}
}

// lockHolder holds a lock as `etcdctl lock` does.
type lockHolder struct {
	ledger  *Ledger
	client  *clientv3.Client
	key     string
	session *concurrency.Session // nil while it has no lock
	mutex   *concurrency.Mutex
}

// hold takes the lock, or checks that both the client and the cluster still believe in it.
func (h *lockHolder) hold(ctx context.Context) error {
	if h.session == nil {
		return h.take(ctx)
	}
	r, err := h.client.Txn(ctx).If(h.mutex.IsOwner()).Commit()
	if err != nil {
		return err
	}
	select {
	case <-h.session.Done():
	default:
		if r.Succeeded {
			return nil
		}
	}
	h.ledger.Count(LeaseLost, h.key, fmt.Errorf("its session ended; the key is still there: %v", r.Succeeded))
	_ = h.session.Close() // the lease may be gone
	h.session = nil
	return h.take(ctx)
}

func (h *lockHolder) take(ctx context.Context) error {
	lease, err := h.client.Grant(ctx, leaseSeconds())
	if err != nil {
		return err
	}
	session, err := concurrency.NewSession(h.client, concurrency.WithLease(lease.ID), concurrency.WithTTL(int(leaseSeconds())))
	if err != nil {
		return err
	}
	h.mutex = concurrency.NewMutex(session, h.key)
	if err := h.mutex.Lock(ctx); err != nil {
		session.Orphan()
		return err
	}
	h.session = session
	return nil
}

// loginHolder renews a lease with the token of one login, as Patroni does. It sends the token itself, because etcd's
// client would hide a refusal by logging in again.
type loginHolder struct {
	ledger              *Ledger
	client              *clientv3.Client
	key, user, password string
	token               string
	lease               clientv3.LeaseID
}

func (h *loginHolder) hold(ctx context.Context) error {
	if h.token == "" {
		r, err := h.client.Authenticate(ctx, h.user, h.password)
		if err != nil {
			return err
		}
		h.token = r.Token
	}
	err := h.renew(metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, h.token))
	switch {
	case errors.Is(err, rpctypes.ErrLeaseNotFound):
		h.ledger.Count(LeaseLost, h.key, err)
		h.lease = clientv3.NoLease
	case err != nil && Refusal.MatchString(err.Error()):
		h.token = ""
	}
	return err
}

func (h *loginHolder) renew(ctx context.Context) error {
	if h.lease == clientv3.NoLease {
		r, err := h.client.Grant(ctx, leaseSeconds())
		if err != nil {
			return err
		}
		h.lease = r.ID
	}
	if _, err := h.client.KeepAliveOnce(ctx, h.lease); err != nil {
		return err
	}
	_, err := h.client.Put(ctx, h.key, "", clientv3.WithLease(h.lease))
	return err
}

// leaseSeconds is the time to live of the applications' leases. A busy machine would let the short ones expire.
func leaseSeconds() int64 {
	if testtier.Measuring() {
		return 5
	}
	return 15
}
