package etcd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

// sharedMember is one member with access control, whose applications may each use only the keys below their own name.
type sharedMember struct {
	guardedCluster
	authority authority
	log       logs
}

func newSharedMember(t *testing.T) *sharedMember {
	t.Helper()
	m := &sharedMember{t: t, authority: newAuthority(t)}
	board, _ := m.authority.board(t)
	m.configs = members(t, 1, board)
	m.configs[0].Access = &AccessSetup{}
	child, err := Spawn(childArgs(), m.configs[0], zerolog.New(&m.log).Level(zerolog.InfoLevel))
	m.must(err)
	t.Cleanup(func() { _ = child.Stop(soon(t)) })
	next(t, child, EventStarted)
	next(t, child, EventReady)
	root, _ := m.authority.issue(t, RootUser, &x509.Certificate{})
	asRoot := m.configs[0]
	asRoot.Cert, asRoot.Key = root.Cert, root.Key
	m.admin = dial(t, asRoot)
	m.admin.timeout = bound
	return m
}

// application connects as a new user: with a login if it has a password, and otherwise by its certificate.
func (m *sharedMember) application(name, password string) *clientv3.Client {
	m.t.Helper()
	m.must(m.admin.SetUser(soon(m.t), name, password, []Grant{{Prefix: name + "/", Read: true, Write: true}}))
	config := clientv3.Config{Endpoints: []string{m.configs[0].ClientURL}, Logger: m.admin.c.GetLogger()}
	if password != "" {
		config.Username, config.Password, name = name, password, ""
	}
	files, _ := m.authority.issue(m.t, name, &x509.Certificate{})
	var err error
	config.TLS, err = clientTLS(files)
	m.must(err)
	c, err := clientv3.New(config)
	m.must(err)
	m.t.Cleanup(func() { _ = c.Close() })
	return c
}

// watchers returns how many watches the member has, including those of its own Lock and Election services.
func (m *sharedMember) watchers() int {
	m.t.Helper()
	config, err := clientTLS(m.configs[0].files())
	m.must(err)
	text := httpGet(m.t, config, m.configs[0].ClientURL+"/metrics")
	_, rest, _ := strings.Cut(text, "\netcd_debugging_mvcc_watcher_total ")
	value, _, _ := strings.Cut(rest, "\n")
	n, err := strconv.Atoi(value)
	m.must(err)
	return n
}

// A waiter waits for the holder of a name, and returns nil once it has seen that holder go.
type waiter func(ctx context.Context, c *clientv3.Client, name []byte, lease int64) error

func waitForLock(ctx context.Context, c *clientv3.Client, name []byte, lease int64) error {
	return failure(v3lockpb.NewLockClient(c.ActiveConnection()).Lock(ctx, &v3lockpb.LockRequest{Name: name, Lease: lease}))
}

func waitInCampaign(ctx context.Context, c *clientv3.Client, name []byte, lease int64) error {
	return failure(v3electionpb.NewElectionClient(c.ActiveConnection()).Campaign(ctx,
		&v3electionpb.CampaignRequest{Name: name, Lease: lease}))
}

func waitAsObserver(ctx context.Context, c *clientv3.Client, name []byte, lease int64) error {
	if _, err := c.Put(ctx, string(name)+"/next", "successor", clientv3.WithLease(clientv3.LeaseID(lease))); err != nil {
		return err
	}
	leaders, err := v3electionpb.NewElectionClient(c.ActiveConnection()).Observe(ctx, &v3electionpb.LeaderRequest{Name: name})
	for err == nil {
		var leader *v3electionpb.LeaderResponse
		if leader, err = leaders.Recv(); string(leader.GetKv().GetValue()) == "successor" {
			break
		}
	}
	return err
}

func TestApplicationsWaitUnderTheirOwnIdentity(t *testing.T) {
	t.Parallel()
	for service, wait := range map[string]waiter{"Lock": waitForLock, "Campaign": waitInCampaign, "Observe": waitAsObserver} {
		t.Run(service, func(t *testing.T) {
			m := newSharedMember(t)
			apps := map[string]*clientv3.Client{}
			for name, password := range map[string]string{"web": "", "dns": "", "db": "one", "proxy": "two"} {
				apps[name] = m.application(name, password)
			}
			ctx, ended := soon(t), make(chan error, len(apps))
			var holders []clientv3.LeaseID
			for name, c := range apps {
				holder, err := c.Grant(ctx, 600)
				m.must(err)
				m.must(failure(c.Put(ctx, name+"/leader/first", "holder", clientv3.WithLease(holder.ID))))
				holders = append(holders, holder.ID)
				own, err := c.Grant(ctx, 600)
				m.must(err)
				go func() { ended <- wait(ctx, c, []byte(name+"/leader"), int64(own.ID)) }()
				eventually(t, name+" waits", func() bool { return len(ended) > 0 || m.watchers() == len(holders) })
				if len(ended) > 0 {
					t.Fatalf("%s does not wait for the holder: %v", name, <-ended)
				}
			}
			for _, holder := range holders {
				m.must(failure(m.admin.c.Revoke(ctx, holder)))
				m.must(<-ended)
			}
		})
	}
}

func TestRefusalsAreLoggedWithTheApplication(t *testing.T) {
	t.Parallel()
	m := newSharedMember(t)
	ctx := soon(t)
	apps := map[string]*clientv3.Client{"web": m.application("web", ""), "db": m.application("db", "secret")}
	requests := map[string]func(*clientv3.Client) error{
		"Range": func(c *clientv3.Client) error { return failure(c.Get(ctx, "other")) },
		"Put":   func(c *clientv3.Client) error { return failure(c.Put(ctx, "other", "value")) },
		"Txn":   func(c *clientv3.Client) error { return failure(c.Txn(ctx).Then(clientv3.OpDelete("other")).Commit()) },
		"Lock":  func(c *clientv3.Client) error { return waitForLock(ctx, c, []byte("other"), 0) },
		"Watch": func(c *clientv3.Client) error { r := <-c.Watch(ctx, "other"); return r.Err() },
		"Snapshot": func(c *clientv3.Client) error {
			return failure(c.SnapshotWithVersion(ctx))
		},
	}
	logged := func(user, request string) (n int) {
		for line := range strings.Lines(m.log.String()) {
			var entry struct {
				Level, Application string
				Method             string `json:"denied-call"`
			}
			if json.Unmarshal([]byte(line), &entry) == nil && entry.Level == "warn" && entry.Application == user &&
				entry.Method == request {
				n++
			}
		}
		return n
	}
	for name, c := range apps {
		for method, request := range requests {
			for range 3 {
				if err := request(c); err == nil ||
					!strings.Contains(err.Error(), "permission denied") {
					t.Fatalf("%s of %s: %v", method, name, err)
				}
			}
		}
	}
	// The log keeps its order, so all of the above precede this line.
	if _, err := apps["web"].Compact(ctx, 1); !errors.Is(err, rpctypes.ErrPermissionDenied) {
		t.Fatal(err)
	}
	eventually(t, "the last refusal is logged", func() bool { return logged("web", "Compact") > 0 })
	for name := range apps {
		for method := range requests {
			if n := logged(name, method); n != 1 {
				t.Errorf("three refusals of %s by %s were logged %d times, want once", method, name, n)
			}
		}
	}
}

func httpGet(t *testing.T, config *tls.Config, url string) string {
	t.Helper()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}, Timeout: bound}
	response, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
