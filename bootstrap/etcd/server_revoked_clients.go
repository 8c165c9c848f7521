package etcd

import (
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"sync"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"muster/bootstrap/etcd/internal/tcpsock"
)

// clientConns maps connections on the client port to their certificates, so that a revocation closes only the affected
// connections. etcd checks the revocation list only during the handshake (v3.7.5 client/pkg/transport/listener_tls.go).
//
// Only gRPC clients can be identified. Other clients, such as those of the JSON gateway, lose their connection at every
// revocation and reconnect.
type clientConns struct {
	revoked string // path of the revocation list
	url     string // of the client port

	mu      sync.Mutex
	known   map[string]*caller // by remote address
	unbound bool               // some callers are not yet bound to their socket
}

// caller is a client that has sent a request.
type caller struct {
	certificate *x509.Certificate
	// socket is the connection's inode, which distinguishes it from a later one with the same address; 0 if unknown.
	socket uint64
}

func newClientConns(c Config) *clientConns {
	return &clientConns{revoked: c.Revoked, url: c.ClientURL, known: map[string]*caller{}}
}

// options returns the gRPC interceptors that record the caller of each request.
func (c *clientConns) options() []grpc.ServerOption {
	if c.revoked == "" {
		return nil
	}
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
			next grpc.UnaryHandler) (any, error) {
			c.note(ctx)
			return next(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo,
			next grpc.StreamHandler) error {
			c.note(s.Context())
			return next(server, s)
		}),
	}
}

func (c *clientConns) note(request context.Context) {
	from, ok := peer.FromContext(request)
	if !ok {
		return
	}
	info, ok := from.AuthInfo.(credentials.TLSInfo)
	if !ok || len(info.State.PeerCertificates) == 0 {
		return
	}
	at, certificate := from.Addr.String(), info.State.PeerCertificates[0]
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.known[at]; k == nil || k.certificate != certificate {
		c.known[at], c.unbound = &caller{certificate: certificate}, true
	}
}

// poll binds new callers to their sockets and forgets those that have disconnected.
func (c *clientConns) poll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.unbound {
		return
	}
	c.unbound = false
	here := map[string]*caller{}
	_ = c.connections(func(fd int, _ uint64, k *caller) {
		if k != nil {
			here[tcpsock.RemoteAddress(fd)] = k
		}
	}) // on failure no caller is known, so the next revocation closes all connections
	c.known = here
}

// sockets calls do with each connection to the client port.
func (c *clientConns) sockets(do func(fd int)) error {
	sockets, err := tcpsock.At(c.url)
	if err != nil {
		return err
	}
	for fd := range sockets {
		if !tcpsock.Listens(fd) {
			do(fd)
		}
	}
	return nil
}

// connections calls do with each connection to the client port, its inode, and its caller if that is known.
func (c *clientConns) connections(do func(fd int, socket uint64, k *caller)) error {
	return c.sockets(func(fd int) {
		k, socket := c.known[tcpsock.RemoteAddress(fd)], tcpsock.Inode(fd)
		if k != nil && k.socket == 0 {
			k.socket = socket
		}
		if k != nil && k.socket != socket {
			k = nil
		}
		do(fd, socket, k)
	})
}

// cutRevoked serves [Child.CutRevoked].
func (c *clientConns) cutRevoked(lg *zap.Logger) {
	if c.revoked == "" {
		return
	}
	if ended, err := c.cut(); err != nil {
		lg.Error("could not close the connections that use revoked certificates, so they may stay open until etcd on "+
			"this board restarts", zap.Error(err))
	} else if ended > 0 {
		lg.Info("closed connections that used revoked certificates", zap.Int("connections", ended))
	}
}

// cut closes every connection to the client port unless its certificate is known and not revoked.
func (c *clientConns) cut() (ended int, err error) {
	list, err := os.ReadFile(c.revoked)
	if err != nil {
		return 0, fmt.Errorf("cannot read the certificate revocation list: %w", err)
	}
	parsed, err := x509.ParseRevocationList(list)
	if err != nil {
		return 0, fmt.Errorf("invalid certificate revocation list: %w", err)
	}
	revoked := map[string]bool{}
	for _, entry := range parsed.RevokedCertificateEntries {
		revoked[entry.SerialNumber.String()] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	err = c.connections(func(fd int, socket uint64, k *caller) {
		if (k == nil || revoked[k.certificate.SerialNumber.String()]) && tcpsock.Shutdown(fd, socket) {
			ended++
		}
	})
	return ended, err
}
