package etcd

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"os"
	"sync"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"
)

// callers knows whose certificate is behind which connection to the client port, so that a certificate that is revoked
// costs nobody else a request. etcd looks at the list of revoked certificates during the handshake alone (v3.7.3
// client/pkg/transport/listener_tls.go).
//
// Only clients that speak gRPC can be told apart. The others, such as those of the JSON gateway, lose their connection
// whoever was revoked, and connect again.
type clientConns struct {
	revoked string // path of the list
	url     string // of the client port

	mu    sync.Mutex
	known map[string]*caller // by the address that it calls from
	news  bool               // some are not bound to their socket yet
}

// caller is a client that has sent a request.
type caller struct {
	certificate *x509.Certificate
	// socket is its inode, which tells it from a later one with the same address; 0: not known yet.
	socket uint64
}

func newClientConns(c Config) *clientConns {
	return &clientConns{revoked: c.Revoked, url: c.ClientURL, known: map[string]*caller{}}
}

// options have the server tell of each request.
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
		c.known[at], c.news = &caller{certificate: certificate}, true
	}
}

// look binds new callers to their sockets, and forgets those that are gone.
func (c *clientConns) look() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.news {
		return
	}
	c.news = false
	here := map[string]*caller{}
	_ = c.connections(func(fd int, _ uint64, k *caller) {
		if k != nil {
			here[callerOf(fd)] = k
		}
	}) // where it fails nobody is known, and nobody spared
	c.known = here
}

// connections calls do with each connection to the client port, its inode, and its caller if that is known.
func (c *clientConns) connections(do func(fd int, socket uint64, k *caller)) error {
	at, err := listenAddress(c.url)
	if err != nil {
		return err
	}
	sockets, err := socketsAt(at)
	if err != nil {
		return err
	}
	for fd := range sockets {
		if listens(fd) {
			continue
		}
		k, socket := c.known[callerOf(fd)], inode(fd)
		if k != nil && k.socket == 0 {
			k.socket = socket
		}
		if k != nil && k.socket != socket {
			k = nil
		}
		do(fd, socket, k)
	}
	return nil
}

// inode is the number of an open file; 0 if it is closed.
func inode(fd int) uint64 {
	var file unix.Stat_t
	if unix.Fstat(fd, &file) != nil {
		return 0
	}
	return uint64(file.Ino)
}

// obey ends the connections of revoked certificates each time that a byte comes in, until in ends.
func (c *clientConns) cutOnRequest(in io.Reader, lg *zap.Logger) {
	order := make([]byte, 64)
	for {
		n, err := in.Read(order)
		if n > 0 && c.revoked != "" {
			ended, failed := c.cut()
			if failed != nil {
				lg.Error("connections of revoked certificates may stay open", zap.Error(failed))
			} else if ended > 0 {
				lg.Info("connections were ended because certificates were revoked", zap.Int("connections", ended))
			}
		}
		if err != nil {
			return
		}
	}
}

// cut ends all connections to the client port but those of callers whose certificate is known and not revoked.
func (c *clientConns) cut() (ended int, err error) {
	list, err := os.ReadFile(c.revoked)
	if err != nil {
		return 0, fmt.Errorf("list of revoked certificates: %w", err)
	}
	parsed, err := x509.ParseRevocationList(list)
	if err != nil {
		return 0, fmt.Errorf("list of revoked certificates: %w", err)
	}
	revoked := map[string]bool{}
	for _, entry := range parsed.RevokedCertificateEntries {
		revoked[entry.SerialNumber.String()] = true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	err = c.connections(func(fd int, socket uint64, k *caller) {
		if (k == nil || revoked[k.certificate.SerialNumber.String()]) && end(fd, socket) {
			ended++
		}
	})
	return ended, err
}

// end shuts a connection down, unless its descriptor has been reused meanwhile.
//
// A socket without a peer is spared: it may be the client port between bind(2) and listen(2). Linux refuses to shut
// that down with ENOTCONN, but marks it all the same, and every connection that it accepts inherits the mark.
func end(fd int, socket uint64) bool {
	own, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(own)
	return socket != 0 && inode(own) == socket && callerOf(own) != "" && unix.Shutdown(own, unix.SHUT_RDWR) == nil
}
