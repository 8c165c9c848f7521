package page

import (
	"bufio"
	"context"
	"net"
	"net/netip"
	"sync"
	"time"
)

// DefaultListen is where the page is without page.listen. It stays there when the page opens to other computers.
var DefaultListen = netip.MustParseAddrPort("127.0.0.1:7980")

// tlsHandshake is the first byte of a TLS connection (RFC 8446, section 5.1), and of no HTTP request.
const tlsHandshake = 22

// plainOrTLS splits a listener: plain HTTP over the loopback goes to plain, and everything else to secure.
func plainOrTLS(l net.Listener) (plain, secure net.Listener) {
	ctx, closed := context.WithCancel(context.Background())
	end := sync.OnceValue(func() error { closed(); return l.Close() })
	toPlain, toSecure := &branch{l, ctx, end, make(chan net.Conn)}, &branch{l, ctx, end, make(chan net.Conn)}
	route := func(c net.Conn) {
		if !isLoopback(c.RemoteAddr()) || !isLoopback(c.LocalAddr()) {
			toSecure.offer(c)
			return
		}
		_ = c.SetReadDeadline(time.Now().Add(headerTime)) // on a closed connection the read fails too
		peeked := peekedConn{c, bufio.NewReader(c)}
		switch head, err := peeked.reader.Peek(1); {
		case err != nil:
			_ = c.Close()
		case head[0] == tlsHandshake:
			toSecure.offer(peeked)
		default:
			toPlain.offer(peeked)
		}
	}
	go func() {
		for ctx.Err() == nil {
			if c, err := l.Accept(); err == nil {
				go route(c)
			} else {
				time.Sleep(100 * time.Millisecond) // too many open files, or the end
			}
		}
	}()
	return toPlain, toSecure
}

func isLoopback(a net.Addr) bool {
	at, ok := a.(*net.TCPAddr)
	return ok && at.IP.IsLoopback()
}

// branch is one of the two listeners of plainOrTLS. Closing either closes both.
type branch struct {
	net.Listener
	ctx   context.Context
	end   func() error
	conns chan net.Conn
}

func (b *branch) offer(c net.Conn) {
	select {
	case b.conns <- c:
	case <-b.ctx.Done():
		_ = c.Close()
	}
}

func (b *branch) Accept() (net.Conn, error) {
	select {
	case c := <-b.conns:
		return c, nil
	case <-b.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (b *branch) Close() error { return b.end() }

type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
