package discovery

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// A board tries an address by asking the others for their beacons from it. An answer shows that packets find their way
// back to that address. A TCP connection would show less: some VPN clients accept every one themselves.

// ipv4Name is the owner of the TXT record with the IPv4 address of a board that gossips by IPv6.
const ipv4Name = "_ipv4." + beaconName

// Fleet is what a board needs to try an address.
type Fleet struct {
	Cluster   string
	Port      uint16  // of gossip
	Boards    int     // as the profile says
	Joined    bool    // the board has a plan or data of the fleet
	KnownFile string  // as in Config
	Search    *Search // nil: the board looks for its fleet only on the network of its default route
}

// KnownAddresses returns the addresses in a Config.KnownFile. Gossip warns of a file that cannot be read.
func KnownAddresses(file string) (at []netip.Addr) {
	peers, _ := readKnown(file)
	for _, p := range peers {
		at = append(at, p.Addr())
	}
	return at
}

// ask is an askFunc. It takes about a second if a board is silent.
func (f Fleet) ask(ctx context.Context, from netip.Addr, boards []netip.Addr) (reached []netip.Addr) {
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, board := range boards {
		asking.Go(func() {
			if f.reaches(ctx, from, board) {
				mu.Lock()
				defer mu.Unlock()
				reached = append(reached, board)
			}
		})
	}
	asking.Wait()
	return reached
}

func (f Fleet) reaches(ctx context.Context, from, board netip.Addr) bool {
	switch {
	case from.Is4() == board.Is4():
		answer := f.beaconOf(ctx, from, board)
		if answer == nil {
			return false
		}
		// The answer to a translated source does not show that the address itself is routed.
		source := addressIn(answer, sourceName)
		return !source.IsValid() || source == from
	case from.Is4():
		// Boards that met by IPv6 before their leases came all wait for each other, and none listens by IPv4 yet.
		answer := f.beaconOf(ctx, netip.IPv6Unspecified(), board)
		if answer == nil {
			return false
		}
		beside := addressIn(answer, ipv4Name)
		return beside.Is4() && beside != from && answers(from, netip.AddrPortFrom(beside, f.Port))
	}
	return false
}

// beaconOf returns the answer of the board at an address to a question from another one, or nil.
func (f Fleet) beaconOf(ctx context.Context, from, board netip.Addr) *dns.Msg {
	question, err := directQuestion(f.Cluster)
	if err != nil {
		return nil
	}
	conn, err := net.DialUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, 0)),
		net.UDPAddrFromAddrPort(netip.AddrPortFrom(board, f.Port)))
	if err != nil {
		return nil
	}
	defer conn.Close()
	buffer := make([]byte, directMost) // no answer is longer than its question
	for try := 0; try < 3 && ctx.Err() == nil; try++ {
		// A failed write or deadline shows as a failed read.
		_ = conn.SetDeadline(time.Now().Add(probeRepeat))
		_, _ = conn.Write(question)
		n, err := conn.Read(buffer)
		if m := new(dns.Msg); err == nil && m.Unpack(buffer[:n]) == nil &&
			slices.ContainsFunc(readBeacons(m, time.Time{}), func(a beaconAnswer) bool {
				return a.Address == board && a.Cluster == f.Cluster
			}) {
			return m
		}
	}
	return nil
}

// ipv4Beside returns an IPv4 address of the interface that has an IPv6 address; else zero.
func ipv4Beside(own netip.Addr) netip.Addr {
	if !own.Is6() {
		return netip.Addr{}
	}
	link, _, _, err := multicastInterface(own)
	if err != nil {
		return netip.Addr{}
	}
	addrs, _ := link.Addrs()
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() && !p.Addr().IsLinkLocalUnicast() {
			return p.Addr()
		}
	}
	return netip.Addr{}
}
