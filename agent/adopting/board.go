package adopting

import (
	"context"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"time"
)

// Board holds the addresses of the board that adopts.
type Board struct {
	Address netip.Addr     // at which the agent will run the member
	All     []netip.Prefix // each with the length of its subnet
	Pinned  bool           // the service's variables choose Address, not the profile
}

// On completes the facts of [Inspect] with the board, so that [Refusal] and [Addresses] can compare addresses.
func (f Facts) On(ctx context.Context, b Board) Facts {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	f.board = b
	if f.Server.Listens == (Listens{}) {
		f.names = resolve(ctx, slices.Concat(f.own().ClientURLs, f.own().PeerURLs))
	}
	// The configuration file may have changed since the server read it, and its unit may bar addresses.
	if l, open := f.openAt(); open && f.Server.PID != 0 && !f.Server.fenced() && !b.Address.IsLoopback() {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", netip.AddrPortFrom(b.Address, l.port).String())
		if f.shut = err != nil; !f.shut {
			_ = conn.Close() // nothing was written
		}
	}
	return f
}

// resolve looks up the hosts of URLs. A name that fails has no address, and so is no evidence of an open port.
func resolve(ctx context.Context, urls []string) map[string][]netip.Addr {
	names := map[string][]netip.Addr{}
	for _, text := range urls {
		u, err := url.Parse(text)
		if err != nil || u.Scheme != "http" && u.Scheme != "https" || names[u.Hostname()] != nil {
			continue
		}
		found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", u.Hostname())
		for _, ip := range found {
			names[u.Hostname()] = append(names[u.Hostname()], ip.Unmap())
		}
	}
	return names
}
