package remote

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"syscall"
	"time"

	"muster/agent/control"
)

const (
	dialTime      = 2 * time.Second
	handshakeTime = 5 * time.Second
	requestTime   = 20 * time.Second
	// maxAnswer is several times the reports of the largest fleet.
	maxAnswer = 64 << 20
)

var (
	// ErrSecret says that a board has the profile's cluster name and another secret.
	ErrSecret = errors.New("has a different secret than the profile")
)

// readProbes end the wait for a board that has lost its power or its address within five seconds.
const readProbes = 3

// connect opens a connection with the first secret that the board knows. board is the ID that must answer; "": any
// board of the fleet. probes is for how many seconds the board may be silent.
func (f *Fleet) connect(ctx context.Context, at place, board string, probes int) (conn net.Conn, err error) {
	for _, config := range *f.secrets.Load() {
		if conn, err = f.handshake(ctx, at, board, probes, config); !errors.Is(err, ErrSecret) {
			break
		}
	}
	return conn, err
}

func (f *Fleet) handshake(ctx context.Context, at place, board string, probes int,
	config *tls.Config) (_ net.Conn, err error) {
	dialing, stop := context.WithTimeout(ctx, f.Allow(dialTime))
	defer stop()
	conn, err := f.dial(dialing, at.String(),
		net.KeepAliveConfig{Enable: true, Idle: idleTime, Interval: time.Second, Count: probes})
	if err != nil {
		return nil, f.describe(at, err)
	}
	if f.tunnel != nil {
		conn = newWatchedConn(conn)
	}
	ctx, cancel := context.WithTimeout(ctx, f.Allow(handshakeTime))
	defer cancel()
	secure := tls.Client(conn, config)
	switch err = secure.HandshakeContext(ctx); {
	case errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET):
		err = fmt.Errorf("%s closed the connection", at)
	case err != nil:
		err = f.describe(at, err)
	case board != "" && secure.ConnectionState().PeerCertificates[0].Subject.CommonName != board:
		err = fmt.Errorf("the address %s now belongs to a different board", at)
	default:
		leaf := secure.ConnectionState().PeerCertificates[0]
		if err = f.distrust(at, leaf); err != nil {
			break
		}
		if watched, ok := conn.(*watchedConn); ok {
			go watched.watch(idleTime, f.Allow(time.Duration(probes)*time.Second),
				func(ctx context.Context) (bool, bool) { return f.lookAt(ctx, at, config, leaf) })
		}
		return secure, nil
	}
	_ = conn.Close()
	return nil, err
}

// request sends one request and reads the whole answer. board is as in connect.
func (f *Fleet) request(ctx context.Context, at place, board string, req *http.Request) (*http.Response,
	error) {
	conn, err := f.connect(ctx, at, board, readProbes)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(f.Allow(requestTime)))
	if err := req.Write(conn); err != nil {
		return nil, f.describe(at, err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxAnswer)), req)
	if err != nil {
		return nil, f.describe(at, err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, f.describe(at, err)
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

// describe turns the error of a connection into a sentence about its address.
func (f *Fleet) describe(at place, err error) error {
	var untrusted *tls.CertificateVerificationError
	var number syscall.Errno
	switch {
	case errors.As(err, &untrusted):
		issuer := untrusted.UnverifiedCertificates[0].Issuer
		if len(issuer.Organization) != 1 || issuer.Organization[0] != "Muster" {
			return fmt.Errorf("%s is not a Muster board", at)
		}
		if issuer.CommonName != f.profile.Cluster {
			return fmt.Errorf("%s belongs to cluster %q", at, issuer.CommonName)
		}
		return fmt.Errorf("the board at %s %w", at, ErrSecret)
	case errors.As(err, new(tls.RecordHeaderError)):
		return fmt.Errorf("%s is not the gossip port of a board", at)
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s does not respond", at)
	case errors.As(err, &number):
		// Not wrapped: a firewall's "permission denied" is not about this machine's files.
		return fmt.Errorf("%s: %v", at, number)
	}
	return fmt.Errorf("%s: %w", at, err)
}

// contact is a board that has answered.
type contact struct {
	at    place
	clock time.Time // the board's
	control.Directory
}

func (c contact) board() control.Whereabouts {
	if len(c.Boards) == 0 {
		return control.Whereabouts{}
	}
	return c.Boards[0]
}

// probe asks for the directory at an address.
func (f *Fleet) probe(ctx context.Context, at place, board string) (contact, error) {
	req, err := http.NewRequest(http.MethodGet, "http://agent"+control.DirectoryPath, nil)
	if err != nil {
		return contact{}, err
	}
	resp, err := f.request(ctx, at, board, req)
	if err != nil {
		return contact{}, err
	}
	c := contact{at: at}
	if json.NewDecoder(resp.Body).Decode(&c.Directory) != nil || len(c.Boards) == 0 {
		return contact{}, fmt.Errorf("%s did not return a list of boards (%s)", at, resp.Status)
	}
	c.clock, _ = http.ParseTime(resp.Header.Get("Date"))
	return c, nil
}
