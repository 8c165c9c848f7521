package api

import (
	"net"
	"runtime"
	"slices"
	"sync"

	"muster/internal/linux"
)

// connLimiter limits the connections of each Unix user. A user who exceeds the limit loses their own oldest connection,
// and so cannot block other users.
type connLimiter struct {
	net.Listener
	limit int                // per user
	user  func(net.Conn) int // returns the user ID of a connection

	mu   sync.Mutex
	held map[int][]*limitedConn // by user, oldest first
}

type limitedConn struct {
	net.Conn
	limiter *connLimiter
	user    int
}

func newConnLimiter(l net.Listener, limit int, user func(net.Conn) int) *connLimiter {
	return &connLimiter{Listener: l, limit: limit, user: user, held: map[int][]*limitedConn{}}
}

// Accept accepts a connection, and closes the user's oldest one if the limit is exceeded.
func (l *connLimiter) Accept() (net.Conn, error) {
	runtime.Gosched() // a flood must not monopolize a single processor; see "Small boards" in agent/DESIGN.md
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

// Close closes the connection and frees its place in the limit.
func (c *limitedConn) Close() error {
	c.limiter.mu.Lock()
	left := slices.DeleteFunc(c.limiter.held[c.user], func(o *limitedConn) bool { return o == c })
	if c.limiter.held[c.user] = left; len(left) == 0 {
		delete(c.limiter.held, c.user)
	}
	c.limiter.mu.Unlock()
	return c.Conn.Close()
}

// userOf returns the user ID of a Unix socket's peer, or -1 if it is unknown.
func userOf(conn net.Conn) int {
	raw, err := conn.(*net.UnixConn).SyscallConn()
	if err != nil {
		return -1
	}
	user := -1
	_ = raw.Control(func(fd uintptr) {
		if _, uid, err := linux.Peer(int(fd)); err == nil {
			user = uid
		}
	}) // fails only if the connection is already closed
	return user
}
