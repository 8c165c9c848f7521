package endpoint

import (
	"context"
	"net"
	"time"
)

const (
	// endpointDial is how long one member may take to accept. It is short: after the others it will be retried.
	endpointDial = 500 * time.Millisecond
	// newClientHold is how long a new connection waits while no member accepts. gRPC backs off further after each
	// connection that fails, so it should be the client that gives up. Its longest attempt takes 144 s.
	newClientHold = 150 * time.Second
	// detachedHold is how long a client waits whose member has gone silent. Linux retransmits into a dead network for
	// about as long.
	detachedHold = 15 * time.Minute
	retryEvery   = 200 * time.Millisecond
	// retrySpacing lengthens the pauses if many clients wait, so that together they try 500 times a second at most.
	retrySpacing = 2 * time.Millisecond
)

// reach connects to a member for a client. It keeps trying until the limit has passed or the client has left.
func (e *Proxy) reach(ctx context.Context, r *relay, limit time.Duration) (*net.TCPConn, string) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		e.mu.Lock()
		aimed := e.aimed
		pause := max(retryEvery, time.Duration(len(e.open))*retrySpacing)
		e.mu.Unlock()
		if member, backend := e.dial(ctx); member != nil {
			return member, backend
		}
		select {
		case <-ctx.Done():
			return nil, ""
		case <-aimed:
		case <-time.After(pause):
		}
		// Without TLS, the waiting bytes may be a whole request. It must not be applied long after its client gave up.
		if r.clientLeft() {
			return nil, ""
		}
	}
}

// dial tries the members in their order.
func (e *Proxy) dial(ctx context.Context) (*net.TCPConn, string) {
	d := net.Dialer{Timeout: endpointDial, KeepAliveConfig: memberProbes, Control: limitSilence(memberSilence)}
	for _, b := range e.backends() {
		c, err := d.DialContext(ctx, "tcp", b)
		if err != nil {
			continue
		}
		// After the dial: if another server takes the address from now on, it resets this connection.
		if e.Verify == nil || e.Verify(ctx, b) {
			return c.(*net.TCPConn), b
		}
		c.Close()
	}
	return nil, ""
}

// holdDetached returns once a member accepts connections, so that the caller closes the client's connection only then.
// The client's first attempt to reconnect succeeds, and it never starts to back off.
func (e *Proxy) holdDetached(ctx context.Context, r *relay) {
	e.mu.Lock()
	r.member, r.backend = nil, ""
	e.mu.Unlock()
	if member, _ := e.reach(ctx, r, detachedHold); member != nil {
		member.Close()
	}
}
