package control

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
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

// HungUp reports whether the sender of a request on another machine has closed its connection, as by Ctrl-C.
func HungUp(ctx context.Context) bool {
	v := visitOf(ctx)
	return v != nil && v.hungUp.Load()
}

// visit is a caller's connection.
type visit struct {
	net.Conn
	Caller
	broken atomic.Bool // the network has ended it, not the caller
	hungUp atomic.Bool // the caller has
	deaf   atomic.Bool // a write has failed
}

type visitKey struct{}

func visitOf(ctx context.Context) *visit {
	v, _ := ctx.Value(visitKey{}).(*visit)
	return v
}

func (v *visit) Read(p []byte) (int, error) {
	n, err := v.Conn.Read(p)
	if errors.As(err, new(syscall.Errno)) {
		v.broken.Store(true)
	} else if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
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
