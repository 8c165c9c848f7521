package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"sync/atomic"
	"syscall"
	"time"
)

// idleTime is how long a connection may be silent before the board is probed.
const idleTime = 2 * time.Second

// watchedConn is a connection through an ssh host, where TCP keepalives do not reach the board.
type watchedConn struct {
	net.Conn
	closed context.Context
	stop   func()
	active atomic.Bool // data has moved since the last look
	dead   atomic.Bool
}

func newWatchedConn(conn net.Conn) *watchedConn {
	c := &watchedConn{Conn: conn}
	c.closed, c.stop = context.WithCancel(context.Background())
	return c
}

func (c *watchedConn) Read(p []byte) (int, error)  { return c.note(c.Conn.Read(p)) }
func (c *watchedConn) Write(p []byte) (int, error) { return c.note(c.Conn.Write(p)) }

func (c *watchedConn) note(n int, err error) (int, error) {
	c.active.Store(true)
	if err != nil && c.dead.Load() {
		err = syscall.ETIMEDOUT // as after unanswered keepalives
	}
	return n, err
}

func (c *watchedConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

// watch closes the connection if the board has been unreachable for too long, or has restarted while it was. look
// reports both facts.
func (c *watchedConn) watch(every, patience time.Duration, look func(context.Context) (reached, restarted bool)) {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for heard, missed := time.Now(), false; ; {
		select {
		case <-c.closed.Done():
			return
		case <-tick.C:
		}
		reached, restarted := true, false
		if !c.active.Swap(false) {
			reached, restarted = look(c.closed)
		}
		switch {
		case c.active.Load(), reached && !(missed && restarted):
			heard, missed = time.Now(), false
		case reached, time.Since(heard) > patience:
			c.dead.Store(true)
			c.Close()
			return
		default:
			missed = true
		}
	}
}

// lookAt connects to a board once more. An agent issues its certificate anew at each start.
func (f *Fleet) lookAt(ctx context.Context, at place, config *tls.Config,
	known *x509.Certificate) (reached, restarted bool) {
	ctx, cancel := context.WithTimeout(ctx, f.Allow(dialTime))
	defer cancel()
	conn, err := f.Dial(ctx, at.String())
	if err != nil {
		return false, false
	}
	secure := tls.Client(conn, config)
	defer secure.Close()
	return true, secure.HandshakeContext(ctx) == nil && !secure.ConnectionState().PeerCertificates[0].Equal(known)
}
