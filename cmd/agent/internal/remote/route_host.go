package remote

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"

	"muster/agent/page"
	"muster/cmd/agent/internal/via"
)

// ownPage returns where a board serves its dashboard to itself.
func ownPage(listen netip.AddrPort) netip.AddrPort {
	switch {
	case listen.Addr().IsLoopback():
		return listen
	case listen.Addr().IsUnspecified():
		return netip.AddrPortFrom(page.DefaultListen.Addr(), listen.Port())
	}
	return page.DefaultListen
}

// addressOfHost finds the ssh host itself, in case it is a board. Its name is often that of the site's router, and the
// gossip port is not open on loopback. So the dashboard, which is, has to tell the board's address. The answer need not
// be trusted, because TLS decides whether the address belongs to a board of the fleet.
func (f *Fleet) addressOfHost(ctx context.Context) ([]place, error) {
	ctx, cancel := context.WithTimeout(ctx, f.Allow(lookupTime))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet,
		"http://"+ownPage(f.profile.Page).String()+page.AddressPath, nil)
	if err != nil {
		return nil, err
	}
	once := http.Transport{DisableKeepAlives: true,
		DialContext: func(_ context.Context, _, at string) (net.Conn, error) { return f.Dial(ctx, at) }}
	resp, err := once.RoundTrip(req)
	if errors.As(err, new(*via.Error)) {
		return nil, err
	} else if err != nil {
		return nil, errors.New("no agent responds on the ssh host itself")
	}
	defer resp.Body.Close()
	const longestAddress = 64
	address, _ := io.ReadAll(io.LimitReader(resp.Body, longestAddress)) // a part of it leads to no board
	if at := f.gossipPort(string(address)); at != nil {
		return at, nil
	}
	return nil, errors.New("the ssh host does not report the address of a board")
}
