package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
)

// ErrStalled means that the TCP connection succeeded but the TLS handshake did not finish. The certificates fill a
// whole packet, so this happens on a path that drops large packets.
var ErrStalled = errors.New("the member accepts connections but does not respond")

// Knock probes a member's peer or client URL: it connects, makes a TLS handshake for https, and closes. It returns an
// error if the connection fails (nothing listens, or a firewall blocks it), and ErrStalled if ctx ends during the
// handshake. A rejected handshake counts as an answer.
func Knock(ctx context.Context, memberURL string, files TLSFiles) error {
	return Route(nil).Knock(ctx, memberURL, files)
}

// Knock is [Knock] over the route.
func (r Route) Knock(ctx context.Context, memberURL string, files TLSFiles) error {
	u, err := url.Parse(memberURL)
	if err != nil {
		return fmt.Errorf("cannot probe a member's etcd port: %w", err)
	}
	conn, err := r.dial(ctx, u.Host)
	if err != nil {
		return fmt.Errorf("cannot probe a member's etcd port: %w", err)
	}
	defer conn.Close()
	if t, err := clientTLS(files); err == nil && t != nil && u.Scheme == "https" {
		// Without a handshake the member would log a rejected connection.
		t.ServerName = u.Hostname()
		if err := tls.Client(conn, t).HandshakeContext(ctx); err != nil && ctx.Err() != nil {
			return ErrStalled
		}
	}
	return nil
}
