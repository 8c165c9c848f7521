package discovery

import (
	"bufio"
	"net"
	"time"
)

// Visit takes over a TLS connection to the gossip port, and must not block. The connection counts against the limits
// on streams until it is closed, and gives way to new ones as a silent stream does, until trust is called.
type Visit func(c net.Conn, trust func())

// A TLS connection begins with a handshake record of major version 3 (RFC 8446, section 5.1), gossip with labelMagic.
const tlsHandshake, tlsMajor = 22, 3

// route hands an inbound connection to the visitors or to memberlist, by its first bytes.
func (t *transport) route(c *guardedConn) {
	_ = c.SetDeadline(time.Now().Add(streamTimeout)) // on a closed connection the read fails too
	c.reader = bufio.NewReader(c.Conn)
	head, err := c.reader.Peek(1)
	if err != nil {
		_ = c.Close()
		return
	}
	if head[0] == tlsHandshake {
		if head, _ = c.reader.Peek(2); len(head) == 2 && head[1] == tlsMajor {
			c.judged = true
			t.visit(c, func() { t.hear(c.Conn) })
			return
		}
	}
	t.toMemberlist(c)
}

func (t *transport) toMemberlist(c net.Conn) {
	select {
	case t.streams <- c:
	case <-t.ctx.Done():
		_ = c.Close()
	}
}
