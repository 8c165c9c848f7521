package discovery

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/mdns"
	"github.com/miekg/dns"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/time/rate"
)

// responder answers questions for this board's beacon. The records come from hashicorp/mdns. Its server (v1.0.7,
// server.go) is not used: it answers whoever reaches the port, so that the internet could use a board to flood others.
type responder struct {
	zone    atomic.Pointer[mdns.MDNSService]
	link    func() ([]net.Addr, error) // the addresses of the interface, with their prefixes
	conns   []*net.UDPConn
	workers sync.WaitGroup
	// tellsSource adds where the question came from: see nat.go.
	tellsSource bool
	// ipv4 returns the IPv4 address beside this board's IPv6 one, or zero; it is set with tellsSource.
	ipv4 func() netip.Addr
}

// respond answers questions on an interface until the responder is closed.
func respond(ifi *net.Interface, c Config) (*responder, error) {
	r, err := newResponder(c, ifi.Addrs)
	if err != nil {
		return nil, err
	}
	var errs []error
	for network, address := range map[string]netip.Addr{"udp4": mdnsGroup(false), "udp6": mdnsGroup(true)} {
		group := netip.AddrPortFrom(address.WithZone(ifi.Name), mdnsPort)
		conn, err := net.ListenMulticastUDP(network, ifi, net.UDPAddrFromAddrPort(group))
		if err != nil {
			errs = append(errs, err)
			continue
		}
		r.conns = append(r.conns, conn)
		r.workers.Go(func() { r.serve(conn, group, c.Address) })
	}
	if len(r.conns) == 0 {
		return nil, fmt.Errorf("cannot listen for mDNS queries: %w", errors.Join(errs...))
	}
	return r, nil
}

// newResponder returns one that does not listen yet.
func newResponder(c Config, link func() ([]net.Addr, error)) (*responder, error) {
	r := &responder{link: link}
	return r, r.show(c)
}

// show answers with the beacon of c from now on.
func (r *responder) show(c Config) error {
	// The host label comes from the board ID too: every board may be called alike.
	zone, err := mdns.NewMDNSService(c.Metadata.Board, beaconService, "local.", c.Metadata.Board+".local.",
		c.Port, []net.IP{c.Address.AsSlice()}, beaconText(c))
	if err != nil {
		return fmt.Errorf("cannot create the mDNS announcement: %w", err)
	}
	r.zone.Store(zone)
	return nil
}

func (r *responder) close() {
	for _, c := range r.conns {
		c.Close()
	}
	r.workers.Wait()
}

// multicastBurst answers may go to the whole group at once, and then one a second (RFC 6762, section 6). The burst is
// for a laptop that runs several commands in a row.
const multicastBurst = 10

func (r *responder) serve(conn *net.UDPConn, group netip.AddrPort, own netip.Addr) {
	multicasts := rate.NewLimiter(rate.Every(time.Second), multicastBurst)
	buffer := make([]byte, maxAnswerSize)
	for {
		n, from, err := conn.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			continue
		}
		answer := r.answer(buffer[:n], from.Addr())
		if answer == nil {
			continue
		}
		// Who asked asks again.
		source := sentFrom(own, from.Addr())
		_, _, _ = conn.WriteMsgUDPAddrPort(answer, source, from)
		// A query from port 5353 requests a reply by multicast, which a laptop's firewall lets through.
		if from.Port() == mdnsPort && r.onLink(from.Addr()) && multicasts.Allow() {
			_, _, _ = conn.WriteMsgUDPAddrPort(answer, source, group)
		}
	}
}

// sentFrom returns the control message that gives an answer the source own; nil leaves the choice to the kernel. Boards
// believe a beacon only from the address that it shows, and the kernel prefers a temporary address, or that of another
// interface in the subnet. Whoever asks from a link-local address is a laptop, or gossips by IPv4 and cannot use own.
func sentFrom(own, asker netip.Addr) []byte {
	switch {
	case own.Is4() && asker.Is4():
		return (&ipv4.ControlMessage{Src: own.AsSlice()}).Marshal()
	case own.Is6() && asker.Is6() && !asker.IsLinkLocalUnicast():
		return (&ipv6.ControlMessage{Src: own.AsSlice()}).Marshal()
	}
	return nil
}

// answer is nil for what is no question for this board (RFC 6762, section 18). Beyond the link it is never longer than
// the question: anybody could ask under a false address.
func (r *responder) answer(question []byte, from netip.Addr) []byte {
	var asked dns.Msg
	if asked.Unpack(question) != nil || asked.Response || asked.Opcode != dns.OpcodeQuery || asked.Rcode != 0 ||
		asked.Truncated {
		return nil
	}
	m := dns.Msg{Id: asked.Id, Response: true, Authoritative: true, Compress: true}
	for _, q := range asked.Question {
		for _, rr := range r.zone.Load().Records(q) {
			// A question may be repeated in one message, to get a larger answer.
			if !slices.ContainsFunc(m.Answer, func(old dns.RR) bool { return dns.IsDuplicate(old, rr) }) {
				m.Answer = append(m.Answer, rr)
			}
		}
	}
	if len(m.Answer) == 0 {
		return nil
	}
	if r.tellsSource {
		m.Extra = []dns.RR{addressRecord(sourceName, from)}
		if beside := r.ipv4(); beside.IsValid() {
			m.Extra = append(m.Extra, addressRecord(ipv4Name, beside))
		}
	}
	answer, err := m.Pack()
	if err != nil || len(answer) > len(question) && !r.onLink(from) {
		return nil // a name may fit into no message
	}
	return answer
}

func (r *responder) onLink(from netip.Addr) bool {
	from = from.Unmap().WithZone("")
	if from.IsLinkLocalUnicast() {
		return true
	}
	addrs, err := r.link()
	return err == nil && slices.ContainsFunc(addrs, func(a net.Addr) bool {
		p, err := netip.ParsePrefix(a.String())
		if p.Bits() == 128 {
			p = netip.PrefixFrom(p.Addr(), 64) // DHCPv6 does not tell the link's prefix, which is a /64 (RFC 4291, 2.5.4)
		}
		return err == nil && p.Contains(from)
	})
}
