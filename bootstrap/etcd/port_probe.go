package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
)

// ErrStalled is what Knock returns where a connection comes about and no TLS handshake: its certificates fill a packet.
var ErrStalled = errors.New("the member accepts the connection and does not answer")

// Knock connects to a peer or client URL of a member, makes a TLS handshake if the URL asks for one, and hangs up. It
// returns an error if no connection comes about before ctx ends: nobody listens, or a firewall is in the way; and
// ErrStalled if the handshake is not over by then. A handshake that fails is an answer.
func Knock(ctx context.Context, memberURL string, files TLSFiles) error {
	u, err := url.Parse(memberURL)
	if err != nil {
		return fmt.Errorf("knock at a member: %w", err)
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", u.Host)
	if err != nil {
		return fmt.Errorf("knock at a member: %w", err)
	}
	defer conn.Close()
	if t, err := clientTLS(files); err == nil && t != nil && u.Scheme == "https" {
		// The member would log a connection that ends before its handshake as one that it rejected.
		t.ServerName = u.Hostname()
		if err := tls.Client(conn, t).HandshakeContext(ctx); err != nil && ctx.Err() != nil {
			return ErrStalled
		}
	}
	return nil
}
