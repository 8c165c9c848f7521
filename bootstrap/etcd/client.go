package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"muster/bootstrap"
)

// maxSendBytes lifts a client's own limit of 2 MiB on a request, so that the server's limit decides.
const maxSendBytes = 1 << 30

// TLSFiles names PEM files. The zero value means plain http.
type TLSFiles struct{ CA, Cert, Key string }

// ClientConfig is what Dial needs.
type ClientConfig struct {
	// Endpoints are client URLs, at least one.
	Endpoints []string
	// CA, Cert and Key are PEM files, all or none. Cert and Key are read again at
	// each handshake.
	CA, Cert, Key string
	// User and Password are for a certificate that names no user. Dial logs in with them, and so waits for a member.
	User, Password string
	// Route leads to the members; nil means directly. It lengthens the two defaults below, see [Route.Timeout].
	Route Route
	// DialTimeout bounds one attempt to connect; 0 means 2 s.
	DialTimeout time.Duration
	// RequestTimeout bounds each call of Client beside its context; 0 means 3 s.
	// A call to endpoints that are all dead takes that long.
	RequestTimeout time.Duration
	// Patience is how long [Client.Retry] and the reads of keys and leases are repeated; 0 means not at all.
	Patience time.Duration
	// Cluster is the ID of the cluster in which they may be repeated; "" means any.
	Cluster string
}

// Client asks the cluster about itself. It is safe for concurrent use.
type Client struct {
	c        *clientv3.Client
	files    TLSFiles
	timeout  time.Duration
	patience time.Duration
	cluster  string
	connPool connPool
	noLog    bool
}

// Member is one row of a member list, with all URLs in it: PeerURL is the first of PeerURLs.
type Member struct {
	bootstrap.Member
	PeerURLs   []string
	ClientURLs []string // empty until it has started for the first time
}

func member(id uint64, name string, peerURLs, clientURLs []string, learner bool) Member {
	m := Member{ID: bootstrap.FormatID(id), Name: name, Learner: learner,
		PeerURLs: peerURLs, ClientURLs: clientURLs}
	if len(peerURLs) > 0 {
		m.PeerURL = peerURLs[0]
	}
	// Each member publishes its client URLs when it is ready for the first time. Its name says nothing: founders have
	// theirs from the initial cluster. etcd v3.7.5 judges alike (server/etcdserver/cluster_util.go,
	// isMemberBootstrapped).
	m.Started = len(clientURLs) > 0
	return m
}

// Status is what one member says about itself. Leader is empty if it knows none.
type Status struct {
	ClusterID, MemberID string
	Leader              string
	Term                uint64
	Revision            int64
	DBSize              int64 // bytes on disk
	DBInUse             int64 // of those, the bytes that are not free pages
	Quota               int64 // bytes; 0 before etcd 3.6
	Learner             bool
	Version             string
	Errors              []string         // alarms and "no leader", in etcd's words
	Alarms              bootstrap.Alarms // those of members; the fence does not count
	AlarmOf             string           // the member, hex, for which the graver one was raised
	Downgrading         bool             // a downgrade is enabled
}

// Dial makes a client. It does not wait for a connection; its errors are bad
// arguments and unreadable certificate files.
func Dial(cfg ClientConfig) (*Client, error) {
	files := TLSFiles{cfg.CA, cfg.Cert, cfg.Key}
	t, err := clientTLS(files)
	if err != nil {
		return nil, err
	}
	dialTimeout := cmp.Or(cfg.DialTimeout, cfg.Route.Timeout(2*time.Second))
	c, err := clientv3.New(clientv3.Config{
		Endpoints:          cfg.Endpoints,
		TLS:                t,
		Username:           cfg.User,
		Password:           cfg.Password,
		Logger:             zap.NewNop(),
		MaxCallSendMsgSize: maxSendBytes,
		// A board that lost its power leaves a connection that looks alive;
		// these bound how long a call believes in it. Keep-alives flow only while
		// a call is open, so an idle client is silent. The server takes a ping
		// every 5 s (embed.DefaultGRPCKeepAliveMinTime) and no more.
		DialTimeout:          dialTimeout,
		DialKeepAliveTime:    5 * time.Second,
		DialKeepAliveTimeout: cfg.Route.Timeout(2 * time.Second),
		// By default a call to a member without a leader is repeated a hundred
		// times, 25 ms apart; we would rather have the error and decide.
		MaxUnaryRetries:    3,
		BackoffWaitBetween: 200 * time.Millisecond,
		// gRPC tries a dead endpoint again after up to two minutes, and a call
		// waits for that: a board that is back would not be seen in time.
		// Members are on this network, whatever proxy the environment names.
		DialOptions: append(cfg.Route.dialOptions(), grpc.WithNoProxy(), grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: 200 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2,
				MaxDelay: 3 * time.Second},
			MinConnectTimeout: dialTimeout,
		})),
	})
	if err != nil {
		return nil, fmt.Errorf("cannot create an etcd client: %w", err)
	}
	return &Client{c: c, files: files, timeout: cmp.Or(cfg.RequestTimeout, cfg.Route.Timeout(3*time.Second)),
		patience: cfg.Patience, cluster: cfg.Cluster, connPool: connPool{open: map[string]*grpc.ClientConn{}}}, nil
}

// Close gives up the connections and ends open calls.
func (c *Client) Close() error {
	return errors.Join(c.connPool.close(), c.c.Close())
}

// MemberList is a member list and the cluster that it is of.
type MemberList struct {
	ClusterID string
	Members   []Member
}

// Members is the linearizable member list, sorted by ID: a quorum agreed that it
// is current. Any error means that the membership is unknown.
func (c *Client) Members(ctx context.Context) (MemberList, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	r, err := c.c.MemberList(ctx)
	if err != nil {
		return MemberList{}, fmt.Errorf("cannot list members: %w", err)
	}
	list := make([]Member, 0, len(r.Members))
	for _, m := range r.Members {
		list = append(list, member(m.ID, m.Name, m.PeerURLs, m.ClientURLs, m.IsLearner))
	}
	slices.SortFunc(list, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return MemberList{ClusterID: bootstrap.FormatID(r.Header.GetClusterId()), Members: list}, nil
}

// Status asks the member behind one client URL about itself, over a connection of
// its own that is kept while the answers come. It needs no quorum, but the member
// must be ready.
func (c *Client) Status(ctx context.Context, endpoint string) (Status, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	member, conn, err := c.maintenance(endpoint)
	if err != nil {
		return Status{}, fmt.Errorf("cannot get the etcd status of %s: %w", endpoint, err)
	}
	r, err := member.Status(ctx, endpoint)
	if err != nil {
		c.connPool.drop(endpoint, conn)
		return Status{}, fmt.Errorf("cannot get the etcd status of %s: %w", endpoint, err)
	}
	s := Status{
		ClusterID: bootstrap.FormatID(r.Header.GetClusterId()), MemberID: bootstrap.FormatID(r.Header.GetMemberId()),
		Term: r.RaftTerm, Revision: r.Header.GetRevision(), DBSize: r.DbSize, DBInUse: r.DbSizeInUse,
		Quota: r.DbSizeQuota, Learner: r.IsLearner, Version: r.Version, Errors: r.Errors,
		Downgrading: r.DowngradeInfo.GetEnabled(),
	}
	s.Alarms, s.AlarmOf = alarmsIn(r.Errors)
	if r.Leader != 0 {
		s.Leader = bootstrap.FormatID(r.Leader)
	}
	return s, nil
}

// maintenance returns a client for the member behind one client URL, and the kept connection that it uses.
func (c *Client) maintenance(endpoint string) (clientv3.Maintenance, *grpc.ClientConn, error) {
	conn, err := c.connPool.connection(endpoint, c.c.Dial)
	if err != nil {
		return nil, nil, err
	}
	return clientv3.NewMaintenanceFromMaintenanceClient(clientv3.RetryMaintenanceClient(c.c, conn), c.c), conn, nil
}

// Prepare begins to connect to these members, so that a later Status need not wait for a handshake.
func (c *Client) Prepare(endpoints []string) {
	for _, endpoint := range endpoints {
		if _, conn, err := c.maintenance(endpoint); err == nil { // Status reports the error
			conn.Connect()
		}
	}
}

// Probe asks the server behind a peer URL which cluster it is of. It needs no
// quorum and no readiness: the peer port answers as soon as the server has
// started (etcd v3.7.5 server/etcdserver/api/etcdhttp/peer.go). It waits up to
// 2 s or until ctx ends; an error means that nothing is known.
func Probe(ctx context.Context, peerURL string, files TLSFiles) (cluster string, err error) {
	cluster, _, err = askPeer(ctx, peerURL, files)
	return cluster, err
}

// get asks a member over HTTP, without a proxy: members are on this network. The connection ends with the body: an idle
// one would keep two goroutines.
func get(ctx context.Context, url string, files TLSFiles) (*http.Response, error) {
	t, err := clientTLS(files)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	return (&http.Transport{TLSClientConfig: t, DisableKeepAlives: true}).RoundTrip(req)
}

// askPeer asks for the member list too, as JSON: it is what that one server has
// heard of.
func askPeer(ctx context.Context, peerURL string, files TLSFiles) (cluster string, members []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	resp, err := get(ctx, strings.TrimSuffix(peerURL, "/")+"/members", files)
	if err != nil {
		return "", nil, fmt.Errorf("cannot probe %s for its etcd cluster ID: %w", peerURL, err)
	}
	defer resp.Body.Close()
	members, err = io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err != nil {
		return "", nil, fmt.Errorf("cannot probe %s for its etcd cluster ID: %w", peerURL, err)
	}
	id, err := strconv.ParseUint(resp.Header.Get("X-Etcd-Cluster-ID"), 16, 64)
	if err != nil {
		return "", nil, fmt.Errorf("cannot probe %s: not an etcd peer port (HTTP status %d)", peerURL, resp.StatusCode)
	}
	return bootstrap.FormatID(id), members, nil
}

func clientTLS(f TLSFiles) (*tls.Config, error) {
	if f.CA == "" {
		return nil, nil
	}
	info := transport.TLSInfo{CertFile: f.Cert, KeyFile: f.Key, TrustedCAFile: f.CA, Logger: zap.NewNop()}
	t, err := info.ClientConfig()
	if err != nil {
		return nil, fmt.Errorf("cannot load the etcd client certificates: %w", err)
	}
	t.MinVersion = tls.VersionTLS13
	return t, nil
}
