package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"muster/bootstrap"
)

// ErrHungUp says that a member closed the connection right after the handshake, as it does for a revoked certificate.
var ErrHungUp = errors.New("the member closed the connection after the TLS handshake")

// Contact is one connection to a member. It never reconnects, so all its answers come from one process.
//
// Its calls need no role and no login: access control accepts any certificate for them, also one without a name (etcd
// v3.7.5 server/etcdserver/v3_server.go, requireAuthInfo).
type Contact struct {
	conn *heardConn
	rpc  *grpc.ClientConn
}

type heardConn struct {
	net.Conn
	heard atomic.Bool // a byte has arrived
}

func (c *heardConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.heard.Store(true)
	}
	return n, err
}

// Connect connects to a client port. It makes the handshake itself, because gRPC would turn its errors into text.
func Connect(ctx context.Context, address string, config *tls.Config) (*Contact, error) {
	dialer := tls.Dialer{Config: config.Clone()}
	dialer.Config.NextProtos = []string{"h2"}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c := &Contact{conn: &heardConn{Conn: conn}}
	var used atomic.Bool
	c.rpc, err = grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			if used.Swap(true) {
				return nil, net.ErrClosed
			}
			return c.conn, nil
		}))
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

// Close ends the connection and its calls. It may be called again.
func (c *Contact) Close() {
	_ = c.conn.Close() // both fail only if they are closed already
	_ = c.rpc.Close()
}

// Voters returns the member's cluster ID and its voters' client URLs. If linearizable, a quorum must confirm them.
func (c *Contact) Voters(ctx context.Context, linearizable bool) (cluster string, urls []string, err error) {
	r, err := pb.NewClusterClient(c.rpc).MemberList(ctx, &pb.MemberListRequest{Linearizable: linearizable})
	if status.Code(err) == codes.Unavailable && !c.conn.heard.Load() {
		err = ErrHungUp
	}
	if err != nil {
		return "", nil, err
	}
	for _, m := range r.Members {
		if !m.IsLearner {
			urls = append(urls, m.ClientURLs...)
		}
	}
	return bootstrap.FormatID(r.Header.GetClusterId()), urls, nil
}

// Generation returns the generation of the member's cluster.
func (c *Contact) Generation(ctx context.Context) (uint64, error) {
	generation, _, err := c.Revision(ctx)
	return generation, err
}

// Revision returns the generation of the member's cluster, and the member's revision.
func (c *Contact) Revision(ctx context.Context) (generation uint64, revision int64, err error) {
	r, err := pb.NewMaintenanceClient(c.rpc).Status(ctx, &pb.StatusRequest{})
	return generationOf(r.GetHeader()), r.GetHeader().GetRevision(), err
}

// Generation returns the cluster's ID and generation.
func (c *Client) Generation(ctx context.Context) (cluster string, generation uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	r, err := c.c.Get(ctx, "\x00") // for its header
	if err != nil {
		return "", 0, err
	}
	return bootstrap.FormatID(r.Header.GetClusterId()), generationOf(r.Header), nil
}

// generationOf reads the generation from the revision: see [Leap].
func generationOf(h *pb.ResponseHeader) uint64 { return uint64(h.GetRevision()/Leap) + 1 }
