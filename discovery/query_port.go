package discovery

import (
	"bytes"
	"context"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// queryPort sends DNS queries from a UDP socket and hands their replies to whoever waits.
//
// Queries leave from the gossip port, because replies return to the port that asked. A firewall that drops by default
// has that one open. It would drop replies to a random port even with connection tracking, which cannot match a unicast
// reply to a multicast query. Port 5353 would not do either: the kernel gives a unicast datagram to only one of the
// sockets that share a port, and that may be Avahi's.
type queryPort struct {
	conn *net.UDPConn

	mu      sync.Mutex
	waiting map[*waiter]bool
}

// waiter takes the replies from the senders that it accepts.
type waiter struct {
	accepts func(from netip.AddrPort) bool
	replies chan reply
}

type reply struct {
	data []byte
	from netip.Addr
}

// repliesQueued holds a reply from each board of the largest fleet.
const repliesQueued = 256

func newQueryPort(conn *net.UDPConn) *queryPort {
	return &queryPort{conn: conn, waiting: map[*waiter]bool{}}
}

// ownQueryPort takes over a socket that gossip does not read.
func ownQueryPort(conn *net.UDPConn) (p *queryPort, closePort func()) {
	p = newQueryPort(conn)
	var receiving sync.WaitGroup
	receiving.Go(p.receive)
	return p, func() {
		conn.Close()
		receiving.Wait()
	}
}

// take reports whether a datagram is a DNS reply, and passes it on without blocking. Queries have the ID 0, which tells
// their replies from gossip.
func (p *queryPort) take(b []byte, from netip.AddrPort) bool {
	const headerSize, responseFlag = 12, 0x80 // RFC 1035, section 4.1.1
	if len(b) < headerSize || len(b) > maxAnswerSize || b[0] != 0 || b[1] != 0 || b[2]&responseFlag == 0 {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for w := range p.waiting {
		// Only this function sends, under the lock, so the room is still there.
		if w.accepts(from) && len(w.replies) < cap(w.replies) {
			w.replies <- reply{bytes.Clone(b), from.Addr().Unmap()}
		}
	}
	return true
}

// receive reads a socket that gossip does not read, until it is closed.
func (p *queryPort) receive() {
	buffer := make([]byte, maxAnswerSize)
	for {
		n, from, err := p.conn.ReadFromUDPAddrPort(buffer)
		if err != nil {
			return
		}
		p.take(buffer[:n], from)
	}
}

// exchange sends queries and hands over each reply that comes within queryTime, until more returns false. Replies count
// if they come from the port that was asked and, unless that was a group, from its address.
func (p *queryPort) exchange(ctx context.Context, to netip.AddrPort, queries [][]byte,
	more func(m *dns.Msg, from netip.Addr) bool) error {
	w := &waiter{replies: make(chan reply, repliesQueued), accepts: func(from netip.AddrPort) bool {
		return from == to || to.Addr().IsMulticast() && from.Port() == to.Port()
	}}
	p.mu.Lock()
	p.waiting[w] = true
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.waiting, w)
	}()
	for _, q := range queries {
		if _, err := p.conn.WriteToUDPAddrPort(q, to); err != nil {
			return err
		}
	}
	over := time.After(queryTime)
	for range maxAnswers {
		select {
		case <-ctx.Done():
			return nil
		case <-over:
			return nil
		case r := <-w.replies:
			if m := new(dns.Msg); m.Unpack(r.data) == nil && !more(m, r.from) {
				return nil
			}
		}
	}
	return nil
}

// address is the one that queries come from.
func (p *queryPort) address() netip.Addr {
	return p.conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
}
