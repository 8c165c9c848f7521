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
	"net/netip"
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
	ErrSecret = errors.New("has another secret than the profile")
	// ErrOlder says that a board hangs up on TLS, as those do that answer no other machines.
	ErrOlder = errors.New("hangs up, as older versions of Muster do")
)

// request sends one request and reads the whole answer. board is the ID that must answer; "": any board of the fleet.
func (f *Fleet) request(ctx context.Context, at netip.AddrPort, board string, req *http.Request) (*http.Response,
	error) {
	// The probes end the wait for a board that has lost its power or its address.
	dialer := net.Dialer{Timeout: dialTime,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: time.Second, Count: 3}}
	conn, err := dialer.DialContext(ctx, "tcp", at.String())
	if err != nil {
		return nil, f.describe(at, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	_ = conn.SetDeadline(time.Now().Add(handshakeTime)) // on a closed connection the handshake fails too
	secure := tls.Client(conn, f.tls)
	if err := secure.Handshake(); errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return nil, fmt.Errorf("%s %w", at, ErrOlder)
	} else if err != nil {
		return nil, f.describe(at, err)
	}
	if board != "" && secure.ConnectionState().PeerCertificates[0].Subject.CommonName != board {
		return nil, fmt.Errorf("%s is another board now", at)
	}
	_ = conn.SetDeadline(time.Now().Add(requestTime))
	if err := req.Write(secure); err != nil {
		return nil, f.describe(at, err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(io.LimitReader(secure, maxAnswer)), req)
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
func (f *Fleet) describe(at netip.AddrPort, err error) error {
	var untrusted *tls.CertificateVerificationError
	var number syscall.Errno
	switch {
	case errors.As(err, &untrusted):
		issuer := untrusted.UnverifiedCertificates[0].Issuer
		if len(issuer.Organization) != 1 || issuer.Organization[0] != "Muster" {
			return fmt.Errorf("%s is not a board", at)
		}
		if issuer.CommonName != f.profile.Cluster {
			return fmt.Errorf("%s belongs to cluster %q", at, issuer.CommonName)
		}
		return fmt.Errorf("the board at %s %w", at, ErrSecret)
	case errors.As(err, new(tls.RecordHeaderError)):
		return fmt.Errorf("%s is not the gossip port of a board", at)
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%s does not answer", at)
	case errors.As(err, &number):
		// Not wrapped: a firewall's "permission denied" is not about this machine's files.
		return fmt.Errorf("%s: %v", at, number)
	}
	return fmt.Errorf("%s: %w", at, err)
}

// contact is a board that has answered.
type contact struct {
	at netip.AddrPort
	control.Directory
}

func (c contact) board() control.Whereabouts {
	if len(c.Boards) == 0 {
		return control.Whereabouts{}
	}
	return c.Boards[0]
}

// probe asks for the directory at an address.
func (f *Fleet) probe(ctx context.Context, at netip.AddrPort, board string) (contact, error) {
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
		return contact{}, fmt.Errorf("%s lists no boards (%s)", at, resp.Status)
	}
	return c, nil
}
