package proxy

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"time"

	"muster/agent/endpoint"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/via"
)

// siteEndpoint stands in for [endpoint.Proxy] if the cluster is behind an ssh host. There, only the polls tell that a
// board has died.
type siteEndpoint struct {
	*Forwarder
	served lastServed
}

func newSiteEndpoint(tunnel *via.Tunnel, verify func(context.Context, string) bool) *siteEndpoint {
	return &siteEndpoint{served: lastServed{}, Forwarder: NewForwarder(func(ctx context.Context, at string) (net.Conn, error) {
		dialing, cancel := context.WithTimeout(ctx, tunnel.Allow(askTime))
		defer cancel()
		conn, err := tunnel.Dial(dialing, at)
		// After the dial: if another server takes the address from now on, it resets this connection.
		if err == nil && !verify(ctx, at) {
			conn.Close()
			return nil, errors.New("not a member of the pinned cluster")
		}
		return conn, err
	})}
}

func (e *siteEndpoint) aim(to endpoint.Members) {
	servers := to.Others
	if len(servers) == 0 {
		servers = to.LastResort
	}
	e.served.note(to, time.Now())
	e.Aim(servers, func(at string) bool { return e.served.drops(to, at) })
}

// lastServed has the members whose clients may stay, and when each last served.
type lastServed map[string]time.Time

// note counts no time while no member serves, because there is then nowhere better to go.
func (s lastServed) note(to endpoint.Members, now time.Time) {
	serving := to.Others
	if len(serving) == 0 {
		serving = slices.AppendSeq(slices.Clone(to.LastResort), maps.Keys(s))
	}
	for _, at := range serving {
		s[at] = now
	}
	maps.DeleteFunc(s, func(_ string, last time.Time) bool { return now.Sub(last) >= patience })
}

func (s lastServed) drops(to endpoint.Members, at string) bool {
	_, stays := s[at]
	return !stays || slices.Contains(to.Foreign, at)
}

// siteSearch returns the client ports at which a member may be. mDNS does not reach the site, and names are included only
// once all addresses have failed: see [via.IsName].
func siteSearch(known []string, all answers) []string {
	addresses := slices.DeleteFunc(slices.Clone(known), func(at string) bool {
		host, _, _ := net.SplitHostPort(at)
		return via.IsName(host)
	})
	for _, at := range addresses {
		if a, tried := all[at]; !tried || errors.As(a.err, new(*via.Error)) {
			return addresses
		}
	}
	return known
}

// connect opens a contact, through the ssh host if there is one. etcd.Connect takes only an address, so it gets a local
// port that accepts a single connection.
func (c *contacts) connect(ctx context.Context, at string) (*etcd.Contact, error) {
	if c.tunnel == nil {
		return etcd.Connect(ctx, at, c.tls)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer l.Close()
	member, err := c.tunnel.Dial(ctx, at)
	if err != nil {
		return nil, err
	}
	go func() {
		defer member.Close()
		if local, err := l.Accept(); err == nil {
			join(local, local, member)
		}
	}()
	return etcd.Connect(ctx, l.Addr().String(), c.tls)
}
