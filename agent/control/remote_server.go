package control

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"muster/profiles"
)

const (
	// readerName is the common name of the certificates that a board admits.
	readerName = "muster reader"
	// handshakeTime bounds a handshake, and requestTime all that follows it.
	handshakeTime = 5 * time.Second
	requestTime   = 20 * time.Second
	// handshakesPerSecond bounds the processor time that strangers can cost a board.
	handshakesPerSecond = 20
)

// RemoteServer answers machines that hold the fleet's secret.
//
// Both ends issue their certificates in memory from the fleet's secret, so etcd.tls and the board's disk play no part.
// Only a certificate that is issued for this purpose is admitted. None is ever stored or handed out, so there is
// nothing to revoke. A connection carries one request, so a replaced secret loses access at once.
type RemoteServer struct {
	http     *http.Server
	identity func() (board string, authority *profiles.Authority)
	pace     *rate.Limiter

	mu        sync.Mutex
	board     string // config is for this board and authority
	authority *profiles.Authority
	config    *tls.Config
}

// NewRemoteServer returns a server of handler. identity gives the board's ID and the authority in force, nil if none is.
func NewRemoteServer(handler http.Handler, identity func() (string, *profiles.Authority)) *RemoteServer {
	s := &RemoteServer{identity: identity, pace: rate.NewLimiter(handshakesPerSecond, handshakesPerSecond),
		http: &http.Server{Handler: handler, ReadTimeout: handshakeTime, WriteTimeout: requestTime,
			MaxHeaderBytes: 4096, ErrorLog: log.New(io.Discard, "", 0)}}
	s.http.SetKeepAlivesEnabled(false)
	return s
}

// Visit serves one connection in the background, and closes it. It implements discovery.Visit.
func (s *RemoteServer) Visit(c net.Conn, trust func()) {
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), handshakeTime)
		defer cancel()
		_ = c.SetDeadline(time.Now().Add(handshakeTime)) // on a closed connection the handshake fails too
		secure := tls.Server(c, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			if err := s.pace.Wait(ctx); err != nil {
				return nil, err
			}
			return s.tls()
		}})
		if secure.Handshake() != nil {
			_ = c.Close() // not logged: anybody could fill the log
			return
		}
		trust()
		_ = s.http.Serve(&single{conn: secure, at: c.LocalAddr()}) // returns at once, and the request goes on
	}()
}

func (s *RemoteServer) tls() (*tls.Config, error) {
	board, authority := s.identity()
	if authority == nil {
		return nil, errors.New("this board has no fleet")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if board == s.board && authority == s.authority {
		return s.config, nil
	}
	config, err := mutualTLS(authority, profiles.Request{CommonName: board})
	if err != nil {
		return nil, err
	}
	config.VerifyConnection = func(c tls.ConnectionState) error {
		// An owner may give an application's certificate any name.
		if leaf := c.PeerCertificates[0]; leaf.Subject.CommonName != readerName ||
			profiles.ForApplication(leaf.SerialNumber) {
			return errors.New("not a reader's certificate")
		}
		return nil
	}
	s.board, s.authority, s.config = board, authority, config
	return config, nil
}

// ReaderTLS returns the configuration that a RemoteServer with the same authority admits.
func ReaderTLS(authority *profiles.Authority) (*tls.Config, error) {
	return mutualTLS(authority, profiles.Request{CommonName: readerName, Client: true})
}

// mutualTLS returns the configuration of either end, with a fresh certificate.
func mutualTLS(authority *profiles.Authority, own profiles.Request) (*tls.Config, error) {
	pair, err := authority.Issue(own)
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

// single is a listener of one connection.
type single struct {
	conn net.Conn
	at   net.Addr
}

func (l *single) Accept() (c net.Conn, err error) {
	if c, l.conn = l.conn, nil; c == nil {
		return nil, net.ErrClosed
	}
	return c, nil
}

func (l *single) Close() error   { return nil }
func (l *single) Addr() net.Addr { return l.at }
