package remote

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/via"
	"muster/internal/durable"
	"muster/internal/wholefile"
	"muster/profiles"
)

// NoVia in place of an ssh host means that the fleet is reached directly, and that the remembered host is forgotten.
const NoVia = "none"

// farTime is added to a time limit if the fleet is behind an ssh host. It allows ten round trips of 600 ms.
const farTime = 6 * time.Second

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
func (f *Fleet) Allow(local time.Duration) time.Duration {
	if f.Tunnel() == nil {
		return local
	}
	return local + farTime
}

// chooseRoute prefers the host that the command names to the remembered one.
func (f *Fleet) chooseRoute() {
	c := f.config.Via
	if c.Host == "" {
		c.Host = f.RememberedVia()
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

// viaFile is separate from [memory], so that a command that has run for days does not bring back a forgotten host.
type viaFile struct {
	Host string `json:"host"`
}

func (f *Fleet) viaPath(dir, secret string) string {
	return filepath.Join(dir, f.profile.Cluster+"-"+secret+"-via.json")
}

// RememberedVia returns the ssh host that a command without --via would use, or "".
func (f *Fleet) RememberedVia() string {
	for _, dir := range []string{f.config.CacheDir, f.config.CallerCacheDir} {
		var stored viaFile
		if dir != "" && wholefile.ReadSealed(f.viaPath(dir, f.profile.SecretName()), &stored) == nil &&
			via.ValidHost(stored.Host) {
			return stored.Host
		}
	}
	return ""
}

// storeRoute remembers the ssh host under each secret once a board has answered through it, or forgets it. A machine
// without a writable cache directory remembers nothing.
func (f *Fleet) storeRoute(answered bool) {
	if f.config.CacheDir == "" {
		return
	}
	for _, config := range *f.secrets.Load() {
		path := f.viaPath(f.config.CacheDir, config.NextProtos[0])
		var stored viaFile
		switch {
		case f.config.Via.Host == NoVia:
			if wholefile.Exists(path) && durable.Remove(path) != nil {
				f.config.Notify("warning: cannot forget the ssh host. Delete " + path)
			}
		case f.tunnel == nil, !answered, wholefile.ReadSealed(path, &stored) == nil && stored.Host == f.Via():
		case durable.MkdirAll(f.config.CacheDir, 0o700) == nil:
			_ = wholefile.WriteSealed(wholefile.Private(), path, viaFile{f.Via()})
		}
	}
}
