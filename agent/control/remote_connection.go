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

// Caller is a machine that is no board.
type Caller struct {
	Address netip.Addr
	Secret  string // the name of the secret that it has proved
}

// CallerOf returns the sender of a request. The result is false for a request on this board's sockets.
func CallerOf(ctx context.Context) (Caller, bool) {
	if v := visitOf(ctx); v != nil {
		return v.Caller, true
	}
	return Caller{}, false
}

// HungUp reports whether the sender of a request on another machine has ended its TLS session, as by Ctrl-C.
func HungUp(ctx context.Context) bool {
	v := visitOf(ctx)
	return v != nil && v.hungUp.Load()
}

// wire is the TCP connection below a visit's TLS session.
//
// A command that is stopped sends TLS's close_notify, after which the wire is not read again. A tunnel or a proxy can
// only close the TCP connection. Package tls reports both as io.EOF, so they must be told apart below it.
type wire struct {
	net.Conn
	broken atomic.Bool // it has ended before the TLS session
}

func (w *wire) Read(p []byte) (int, error) {
	n, err := w.Conn.Read(p)
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, net.ErrClosed) { // the board's own doing
		w.broken.Store(true)
	}
	return n, err
}

// visit is a caller's connection.
type visit struct {
	net.Conn
	Caller
	wire   *wire
	hungUp atomic.Bool // the caller has ended the TLS session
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

// Write drops what the caller does not take. An error would stop an order that is to go on, and only Read can tell a
// broken connection from a closed one.
func (v *visit) Write(p []byte) (int, error) {
	if !v.deaf.Load() {
		_ = v.SetWriteDeadline(time.Now().Add(idleTime)) // on a closed connection the write fails too
		_, err := v.Conn.Write(p)
		v.deaf.Store(err != nil)
	}
	return len(p), nil
}
