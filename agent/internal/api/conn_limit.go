package api

import (
	"net"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// connLimiter bounds the connections of each user of the board. One that opens more loses its own oldest one, so that it is
// in nobody else's way.
type connLimiter struct {
	net.Listener
	limit int                // for each user
	user  func(net.Conn) int // whose a connection is

	mu   sync.Mutex
	held map[int][]*limitedConn // the oldest first
}

type limitedConn struct {
	net.Conn
	limiter *connLimiter
	user    int
}

func newConnLimiter(l net.Listener, limit int, user func(net.Conn) int) *connLimiter {
	return &connLimiter{Listener: l, limit: limit, user: user, held: map[int][]*limitedConn{}}
}

func (l *connLimiter) Accept() (net.Conn, error) {
	runtime.Gosched() // a flood must not keep the only processor: see "Small boards" in agent/DESIGN.md
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &limitedConn{conn, l, l.user(conn)}
	l.mu.Lock()
	l.held[c.user] = append(l.held[c.user], c)
	var oldest *limitedConn
	if all := l.held[c.user]; len(all) > l.limit {
		oldest = all[0]
	}
	l.mu.Unlock()
	if oldest != nil {
		oldest.Close()
	}
	return c, nil
}

func (c *limitedConn) Close() error {
	c.limiter.mu.Lock()
	left := slices.DeleteFunc(c.limiter.held[c.user], func(o *limitedConn) bool { return o == c })
	if c.limiter.held[c.user] = left; len(left) == 0 {
		delete(c.limiter.held, c.user)
	}
	c.limiter.mu.Unlock()
	return c.Conn.Close()
}

// userOf is the ID of the user at the other end of a Unix socket; -1 if the kernel does not tell.
func userOf(conn net.Conn) int {
	raw, err := conn.(*net.UnixConn).SyscallConn()
	if err != nil {
		return -1
	}
	user := -1
	_ = raw.Control(func(fd uintptr) {
		if cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
			user = int(cred.Uid)
		}
	}) // a connection that is closed by now has no user
	return user
}
