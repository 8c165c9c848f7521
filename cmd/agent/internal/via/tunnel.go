// Package via runs the system's ssh. A [Tunnel] opens TCP connections at another site through one login, and a
// [Session] runs a shell on a host.
//
// A tunnel's ssh runs as a control master without a session, so the host needs no shell, and nothing is run there. The master's
// socket is in a private directory, and no port is opened on this computer. Each connection is requested on that
// socket, as "ssh -W" would do. OpenSSH cannot serve SOCKS on a Unix socket, and a forwarded socket would not tell
// whether the connection at the site was established. "ssh -W" itself tells that only in its debug messages, and would
// cost a process for each connection.
package via

import (
	"context"
	"net"
	"sync"
	"time"
)

// Config describes a tunnel.
type Config struct {
	Host    string            // as ssh takes it. The caller has checked it with [ValidHost]
	Environ []string          // of ssh
	TempDir string            // "": /tmp
	Notify  func(text string) // gets what ssh prints during a slow login, and the refusal of a later one
	Starts  func()            // is called before the first login. It may be nil
}

// Tunnel logs in when it is first needed, and again when it is needed after ssh has ended. Only the first login may ask
// questions on the terminal.
type Tunnel struct {
	config  Config
	target  func() target // of the host
	resting sync.Map      // host:port → the time.Time until which it is not sent: see nameRest

	mu     sync.Mutex
	master *master       // of the last login; nil: none was needed yet
	pause  time.Duration // of that login: see attempt.next
	closed bool
}

// New returns a tunnel without logging in.
func New(c Config) *Tunnel {
	return &Tunnel{config: c, target: sync.OnceValue(func() target { return targetOf(c.Environ, c.Host) })}
}

// Host returns the host as it was given.
func (t *Tunnel) Host() string { return t.config.Host }

// HostName returns the name or address behind the host's alias, or "" if ssh does not tell.
func (t *Tunnel) HostName() string { return t.target().name }

// farTime allows ten round trips of 600 ms.
const farTime = 6 * time.Second

// Allow extends a time limit that suits a local network, unless t is nil.
func (t *Tunnel) Allow(local time.Duration) time.Duration {
	if t == nil {
		return local
	}
	return local + farTime
}

// LogIn waits until the tunnel is ready. If ctx ends first, the login continues for the next caller.
func (t *Tunnel) LogIn(ctx context.Context) error {
	_, err := t.ready(ctx)
	return err
}

// Dial connects from the host to host:port. A name is resolved there.
func (t *Tunnel) Dial(ctx context.Context, hostPort string) (net.Conn, error) {
	m, err := t.ready(ctx)
	if err != nil {
		return nil, err
	}
	if host, _, _ := net.SplitHostPort(hostPort); IsName(host) {
		return t.dialName(ctx, m, hostPort)
	}
	return m.dial(ctx, hostPort)
}

func (t *Tunnel) ready(ctx context.Context) (*master, error) {
	m, err := t.current()
	if err != nil {
		return nil, err
	}
	select {
	case <-m.settled:
		return m, m.failure
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// current returns the last login, or starts the next one if that is due.
func (t *Tunnel) current() (*master, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	first := t.master == nil
	if t.closed {
		return nil, net.ErrClosed
	}
	if !first && !t.claimLogin() {
		return t.master, nil
	}
	if first && t.config.Starts != nil {
		t.config.Starts()
	}
	t.master = startMaster(t.config, t.target(), first)
	return t.master, nil
}

// claimLogin reports whether ssh has ended, and the next login is due. The caller then has to start it.
func (t *Tunnel) claimLogin() bool {
	select {
	case <-t.master.ended:
	default:
		return false
	}
	due, pause := t.master.record.next(t.pause)
	if time.Now().Before(due) {
		return false
	}
	t.pause = pause
	return true
}

// Close ends ssh, and with it all connections. t may be nil.
func (t *Tunnel) Close() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed = true; t.master != nil {
		t.master.stop()
		<-t.master.ended
	}
}
