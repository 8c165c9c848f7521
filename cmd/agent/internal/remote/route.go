package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/via"
	"muster/profiles"
)

// NoVia in place of an ssh host means that the fleet is reached directly, and that the remembered host is forgotten.
const NoVia = "none"

// place is where a board may listen. Its host is a name only behind an ssh host, which resolves it.
type place profiles.Seed

func placeOf(at netip.AddrPort) place {
	return place{Host: at.Addr().Unmap().String(), Port: int(at.Port())}
}

func (p place) IsValid() bool  { return p.Host != "" }
func (p place) String() string { return profiles.Seed(p).String() }

// Dial opens a TCP connection to a board, directly or through the ssh host. Every connection from a laptop to the fleet
// has to be opened here, because the laptop's own network may have the same addresses as the fleet's.
func (f *Fleet) Dial(ctx context.Context, hostPort string) (net.Conn, error) {
	return f.dial(ctx, hostPort, net.KeepAliveConfig{})
}

func (f *Fleet) dial(ctx context.Context, hostPort string, keepAlive net.KeepAliveConfig) (net.Conn, error) {
	if f.tunnel != nil {
		return f.tunnel.Dial(ctx, hostPort)
	}
	return (&net.Dialer{KeepAliveConfig: keepAlive}).DialContext(ctx, "tcp", hostPort)
}

// Via returns the ssh host through which the fleet is reached, or "" if it is reached directly. f may be nil.
func (f *Fleet) Via() string {
	if f.Tunnel() == nil {
		return ""
	}
	return f.tunnel.Host()
}

// Tunnel returns the way to the ssh host, or nil. f may be nil.
func (f *Fleet) Tunnel() *via.Tunnel {
	if f == nil {
		return nil
	}
	return f.tunnel
}

// Allow extends a time limit that suits a local network, if the fleet is not on one. f may be nil.
func (f *Fleet) Allow(local time.Duration) time.Duration { return f.Tunnel().Allow(local) }

// chooseRoute prefers the host that the command names to the remembered one.
func (f *Fleet) chooseRoute() {
	c := f.config.Via
	if c.Host == "" {
		var err error
		if c.Host, err = f.rememberedVia(); err != nil {
			f.config.Notify(fmt.Sprintf("warning: cannot read the fleet's ssh host, so this command looks for the boards "+
				"on this network. Add --via HOST or --via none once: %v", err))
		}
	}
	if c.Host == "" || c.Host == NoVia {
		return
	}
	c.Notify = f.config.Notify
	if announce := f.config.AnnounceVia; announce != nil {
		c.Starts = func() { announce(c.Host) }
	}
	f.tunnel = via.New(c)
}

// LogIn comes before a search or etcdctl, so that none of their time limits runs while ssh asks for a password.
func (f *Fleet) LogIn(ctx context.Context) error {
	if f.tunnel == nil {
		return nil
	}
	err := f.tunnel.LogIn(ctx)
	if broken, ok := errors.AsType[*via.Error](err); ok {
		return routeError{broken}
	}
	return err
}

// routeError says that the ssh host is the obstacle. It matches control.ErrNoAgent, but is not a NotFoundError, because
// it is unknown whether there are boards.
type routeError struct{ error }

func (e routeError) Unwrap() []error { return []error{control.ErrNoAgent, e.error} }
