package control

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"muster/profiles"
)

const (
	// readerName is the common name of the certificates that a board admits.
	readerName = "muster reader"
	// handshakeTime bounds a handshake, and then the head of the request.
	handshakeTime = 5 * time.Second
	// idleTime bounds each read of a request's body, and each write of its answer.
	idleTime = time.Minute
	// handshakesPerSecond bounds the processor time that strangers can cost a board.
	handshakesPerSecond = 20
)

// RemoteServer answers machines that hold the fleet's secret.
//
// Both ends issue their certificates in memory from the fleet's secret, so etcd.tls plays no part.
// Only a certificate that is issued for this purpose is admitted. None is ever stored or handed out, so there is
// nothing to revoke. A connection carries one request, so a replaced secret loses access at once.
type RemoteServer struct {
	http     *http.Server
	identity func(secret string) Identity
	pace     *rate.Limiter

	mu      sync.Mutex
	configs map[Identity]*tls.Config
}

// Identity is the board's side of a handshake.
type Identity struct {
	Board     string              // its ID
	Secret    string              // the name of the secret that the handshake proves
	Authority *profiles.Authority // nil: the board has no fleet
	// Seed is that of the board's own key, which tells the board from other holders of the secret. Zero: the board
	// has none, and the handshake uses a fresh key.
	Seed [ed25519.SeedSize]byte
}

// NewRemoteServer returns a server of handler. identity gives the board's ID and the authority in force, nil if none is.
func NewRemoteServer(handler http.Handler, identity func() (string, *profiles.Authority)) *RemoteServer {
	return NewRemoteServerBySecret(handler, func(string) (id Identity) {
		id.Board, id.Authority = identity()
		return id
	})
}

// NewRemoteServerBySecret is NewRemoteServer for a board that may have two secrets. identity gets the name that the
// caller has put into its NextProtos, or "".
func NewRemoteServerBySecret(handler http.Handler, identity func(secret string) Identity) *RemoteServer {
	s := &RemoteServer{identity: identity, pace: rate.NewLimiter(handshakesPerSecond, handshakesPerSecond),
		configs: map[Identity]*tls.Config{},
		http: &http.Server{Handler: handler, ReadTimeout: handshakeTime, MaxHeaderBytes: 4096,
			ErrorLog: log.New(io.Discard, "", 0),
			ConnContext: func(ctx context.Context, c net.Conn) context.Context {
				return context.WithValue(ctx, visitKey{}, c)
			}}}
	s.http.SetKeepAlivesEnabled(false)
	return s
}

// Visit serves one connection in the background, and closes it. It implements discovery.Visit.
func (s *RemoteServer) Visit(c net.Conn, trust func()) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), handshakeTime)
		defer cancel()
		_ = c.SetDeadline(time.Now().Add(handshakeTime)) // on a closed connection the handshake fails too
		var own Identity
		tcp := &wire{Conn: c}
		secure := tls.Server(tcp, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if err := s.pace.Wait(ctx); err != nil {
				return nil, err
			}
			own = s.identity(strings.Join(hello.SupportedProtos, ""))
			return s.tls(own)
		}})
		if secure.Handshake() != nil {
			_ = c.Close() // not logged: anybody could fill the log
			return
		}
		trust()
		from, _ := netip.ParseAddrPort(c.RemoteAddr().String())
		v := &visit{Conn: secure, wire: tcp, Caller: Caller{Address: from.Addr().Unmap(), Secret: own.Secret}}
		_ = s.http.Serve(&singleConnListener{conn: v, at: c.LocalAddr()}) // returns at once, and the request goes on
	}()
}

func (s *RemoteServer) tls(own Identity) (*tls.Config, error) {
	if own.Authority == nil {
		return nil, errors.New("this board has not joined a fleet")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if config := s.configs[own]; config != nil {
		return config, nil
	}
	var key crypto.Signer
	if own.Seed != (Identity{}).Seed {
		key = ed25519.NewKeyFromSeed(own.Seed[:])
	}
	config, err := mutualTLS(own.Authority, profiles.Request{CommonName: own.Board}, key)
	if err != nil {
		return nil, err
	}
	config.VerifyConnection = func(c tls.ConnectionState) error {
		// An owner may give an application's certificate any name.
		if leaf := c.PeerCertificates[0]; leaf.Subject.CommonName != readerName ||
			profiles.ForApplication(leaf.SerialNumber) {
			return errors.New("the client certificate is not valid for managing the fleet")
		}
		return nil
	}
	if len(s.configs) >= 2 { // a board has at most two secrets at a time
		clear(s.configs)
	}
	s.configs[own] = config
	return config, nil
}

// ReaderTLS returns the configuration that a RemoteServer with the same authority admits.
func ReaderTLS(authority *profiles.Authority) (*tls.Config, error) {
	return mutualTLS(authority, profiles.Request{CommonName: readerName, Client: true}, nil)
}

// mutualTLS returns the configuration of either end, with a fresh certificate for key; nil draws one.
func mutualTLS(authority *profiles.Authority, own profiles.Request, key crypto.Signer) (*tls.Config, error) {
	pair, err := authority.IssueFor(own, key)
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(authority.Cert())
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{certificate},
		// Only boards have this name, so any address leads to them, also through NAT or a tunnel.
		RootCAs: trusted, ServerName: profiles.PeerName,
		ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert, SessionTicketsDisabled: true}, nil
}

// singleConnListener is a listener that returns one existing connection.
type singleConnListener struct {
	conn net.Conn
	at   net.Addr
}

func (l *singleConnListener) Accept() (c net.Conn, err error) {
	if c, l.conn = l.conn, nil; c == nil {
		return nil, net.ErrClosed
	}
	return c, nil
}

func (l *singleConnListener) Close() error   { return nil }
func (l *singleConnListener) Addr() net.Addr { return l.at }
