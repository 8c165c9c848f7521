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
	// readerName is the common name that a client certificate must have for a board to accept it.
	readerName = "muster reader"
	// handshakeTime is the time limit for the TLS handshake, and then again for the request's headers.
	handshakeTime = 5 * time.Second
	// idleTime is the time limit for each read of a request's body, and for each write of its response.
	idleTime = time.Minute
	// handshakesPerSecond limits the CPU time that unauthenticated clients can use up on a board.
	handshakesPerSecond = 20
)

// RemoteServer serves machines that have the fleet's secret.
//
// Both ends derive their certificates from that secret in memory, so the setting etcd.tls does not matter here. The
// server accepts only certificates that were issued for this purpose. These are never stored or handed out, so they
// never have to be revoked. Each connection carries a single request, so a secret that has been replaced loses access
// immediately.
type RemoteServer struct {
	http     *http.Server
	identity func(secret string) Identity
	limiter  *rate.Limiter

	mu      sync.Mutex
	configs map[Identity]*tls.Config
}

// Identity is what a board presents in a TLS handshake.
type Identity struct {
	Board     string              // the board's ID
	Secret    string              // the name of the secret that is used for the handshake
	Authority *profiles.Authority // nil if the board has not joined a fleet
	// Seed is the seed of the board's own key, which distinguishes the board from others who have the secret. If it is
	// zero, the board has no such key, and the handshake uses a newly generated one.
	Seed [ed25519.SeedSize]byte
}

// NewRemoteServer returns a server for handler. A board may have two secrets during a rotation, so identity
// receives the name of the secret that the caller has put into its TLS NextProtos, or "".
func NewRemoteServer(handler http.Handler, identity func(secret string) Identity) *RemoteServer {
	s := &RemoteServer{identity: identity, limiter: rate.NewLimiter(handshakesPerSecond, handshakesPerSecond),
		configs: map[Identity]*tls.Config{},
		http: &http.Server{Handler: handler, ReadTimeout: handshakeTime, MaxHeaderBytes: 4096,
			ErrorLog: log.New(io.Discard, "", 0),
			ConnContext: func(ctx context.Context, c net.Conn) context.Context {
				return context.WithValue(ctx, visitKey{}, c)
			}}}
	s.http.SetKeepAlivesEnabled(false)
	return s
}

// Visit serves one connection in the background, and then closes it. It implements discovery.Visit.
func (s *RemoteServer) Visit(c net.Conn, trust func()) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), handshakeTime)
		defer cancel()
		_ = c.SetDeadline(time.Now().Add(handshakeTime)) // if the connection is closed, the handshake fails too
		var own Identity
		tcp := &wire{Conn: c}
		secure := tls.Server(tcp, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if err := s.limiter.Wait(ctx); err != nil {
				return nil, err
			}
			own = s.identity(strings.Join(hello.SupportedProtos, ""))
			return s.tls(own)
		}})
		if secure.Handshake() != nil {
			_ = c.Close() // this is not logged, because anybody could fill the log that way
			return
		}
		trust()
		from, _ := netip.ParseAddrPort(c.RemoteAddr().String())
		v := &visit{Conn: secure, wire: tcp, Address: from.Addr().Unmap(), Secret: own.Secret}
		// Serve returns immediately, while the request is handled in the background.
		_ = s.http.Serve(&singleConnListener{conn: v, at: c.LocalAddr()})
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
		// The name alone is not enough, because the operator can give an application's certificate any name.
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

// ReaderTLS returns a client configuration that a RemoteServer with the same authority accepts.
func ReaderTLS(authority *profiles.Authority) (*tls.Config, error) {
	return mutualTLS(authority, profiles.Request{CommonName: readerName, Client: true}, nil)
}

// mutualTLS returns the TLS configuration for either end, with a new certificate for key. If key is nil, it generates
// one.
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
		// Only the boards' certificates have this name. Verifying it instead of the address lets a client reach a board
		// at any address, even through NAT or a tunnel.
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
