package control

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"time"
)

// Caller is a machine outside the fleet, such as a laptop, that has sent a request.
type Caller struct {
	Address netip.Addr
	Secret  string // the name of the secret with which it has authenticated
}

// CallerOf returns the remote sender of a request. The second result is false for a request on this board's own
// sockets.
func CallerOf(ctx context.Context) (Caller, bool) {
	if v := visitOf(ctx); v != nil {
		return v.Caller, true
	}
	return Caller{}, false
}

// HungUp reports whether the remote sender of a request has deliberately closed its TLS session, for example after
// Ctrl-C.
func HungUp(ctx context.Context) bool {
	v := visitOf(ctx)
	return v != nil && v.hungUp.Load()
}

// wire is the TCP connection underneath a caller's TLS session.
//
// A command that the user stops sends a TLS close_notify alert, and the TCP connection is not read again after that. A
// tunnel or a proxy that fails can only close the TCP connection. Package tls reports both cases as io.EOF, so they
// have to be distinguished below it.
type wire struct {
	net.Conn
	broken atomic.Bool // the TCP connection ended before the TLS session was closed
}

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	// These two errors are caused by the board itself, so they do not mean that the connection broke.
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, net.ErrClosed) {
		w.broken.Store(true)
	}
	return n, err
}

// visit is the TLS connection of a remote caller.
type visit struct {
	net.Conn
	Caller
	wire   *wire
	hungUp atomic.Bool // the caller has closed the TLS session
	deaf   atomic.Bool // a write has failed
}

type visitKey struct{}

func visitOf(ctx context.Context) *visit {
	v, _ := ctx.Value(visitKey{}).(*visit)
	return v
}

func (v *visit) Read(p []byte) (int, error) {
	n, err := v.Conn.Read(p)
	if errors.Is(err, io.EOF) && !v.wire.broken.Load() {
		v.hungUp.Store(true)
	}
	return n, err
}

// Write discards data that cannot be sent to the caller. Returning an error would stop an operation that should
// continue, and only Read can distinguish a broken connection from one that was closed on purpose.
func (v *visit) Write(p []byte) (int, error) {
	if !v.deaf.Load() {
		_ = v.SetWriteDeadline(time.Now().Add(idleTime)) // if the connection is closed, the write fails too
		_, err := v.Conn.Write(p)
		v.deaf.Store(err != nil)
	}
	return len(p), nil
}
