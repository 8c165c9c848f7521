package discovery

import (
	"context"
	"math"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// The default route does not always lead to the fleet. The head board of a Pi cluster has Wi-Fi to the house, and a
// cable to a private switch with the other boards. Gossip listens at one address only, so the watch searches the
// others.

// searchPause is the time between two searches of a board that has not found its fleet.
const searchPause = 4 * time.Second

// Search says how a board finds its fleet on a network where it does not gossip. The fields are those of Config.
type Search struct {
	Secrets Secrets
	Seeds   []Seed
	MDNS    bool
}

// search looks for the fleet on the board's other networks, and notes in w.found where it answers. It reports whether
// the board has to search again.
func (w *AddressWatch) search() bool {
	if w.browse == nil || w.fleet.Joined || w.selector != (Selector{}) {
		return false
	}
	v, err := w.read() // the caller reports an error
	w.mu.Lock()
	living, heard := w.others, len(w.nearby) > 0
	w.mu.Unlock()
	elsewhere := v.elsewhere(w.current.Address)
	if err != nil || len(elsewhere) == 0 || !w.options(v, nil, living).free() {
		return false
	}
	// A search must not delay the board's start, nor overtake gossip while that joins the boards that it has heard.
	if !w.told || heard {
		return true
	}
	present, seeds := w.current.Address, w.seeds()
	answer := func(from netip.Addr, boards []netip.Addr) bool {
		boards = slices.DeleteFunc(v.withoutOwn(boards), func(a netip.Addr) bool { return a.Is4() != from.Is4() })
		return from.IsValid() && len(w.ask(from, boards)) > 0
	}
	for _, c := range elsewhere {
		// If this board is the only seed, it has nobody to ask, but the others look for it at that address.
		sought := slices.Contains(seeds, c.ip) && !slices.Contains(seeds, present) && !w.found.IsValid()
		if answer(c.ip, w.browse(c.ip)) || (sought || answer(c.ip, seeds)) && !answer(present, seeds) {
			w.log.Info().Stringer("address", c.ip).Str("interface", c.link).Msg("found the fleet on another of this " +
				"board's networks")
			w.found = c.ip
			break
		}
	}
	return true
}

// preferFleetsNetwork puts this board's address on the fleet's network before those of the default routes. As in
// Selector.rank, it does not newly take an address of the others.
func (o options) preferFleetsNetwork(v Network, found netip.Addr, others []netip.Addr) []candidate {
	hasFleet := func(c candidate) bool { return slices.ContainsFunc(o.known, c.Prefix.Contains) }
	if slices.ContainsFunc(o.ranked, func(c candidate) bool { return c.metric != math.MaxInt && hasFleet(c) }) {
		return o.ranked
	}
	unrouted := slices.DeleteFunc(v.stableAddresses(), func(c candidate) bool {
		return slices.Contains(others, c.ip) || slices.Contains(o.beside, c.ip) // the latter may float between boards
	})
	// The other boards often use the head board as their router, and so reach its Wi-Fi address too. That is no reason
	// to move there. Nor does a board that has met its fleet move to a network that it has never used, unless it has no
	// other.
	for _, c := range slices.Concat(o.ranked, unrouted) {
		used := c.link == o.held.Link || c.link == o.held.Lost.Link || len(o.ranked) == 0
		// IPv6 on a link that has IPv4 too is only a stopgap until the boards have their leases.
		stopgap := c.ip.Is6() && slices.ContainsFunc(o.ranked, func(r candidate) bool { return r.Link == c.Link && r.ip.Is4() })
		if o.free() && c.ip == found || used && hasFleet(c) && c.grade == Ordinary && !stopgap {
			rest := slices.DeleteFunc(slices.Clone(o.ranked), func(other candidate) bool { return other.ip == c.ip })
			return append([]candidate{c}, rest...)
		}
	}
	return o.ranked
}

// stableAddresses returns the addresses that stay with this board, whether or not a default route uses them.
func (v Network) stableAddresses() []candidate {
	return slices.DeleteFunc(Selector{}.candidates(v, v.Addresses()), func(c candidate) bool { return c.grade != Ordinary })
}

// elsewhere returns the lasting addresses on networks to which the interface of present is not connected.
func (v Network) elsewhere(present netip.Addr) []candidate {
	link, there := v.linkOf(present)
	return slices.DeleteFunc(v.stableAddresses(), func(c candidate) bool {
		return there && slices.ContainsFunc(v.on(link), c.Prefix.Contains)
	})
}

// browse returns the boards of the fleet that show their beacons on the network of an address.
func (f Fleet) browse(ctx context.Context, from netip.Addr) (boards []netip.Addr) {
	link, _, _, err := multicastInterface(from)
	if err != nil || !f.Search.MDNS {
		return nil
	}
	// A firewall admits the answers only at the gossip port, which is still free at this address.
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(from, f.Port)))
	if err != nil {
		return nil
	}
	port, closePort := ownQueryPort(conn)
	defer closePort()
	// A query that fails finds nothing, and the next search repeats it.
	_ = askMulticast(ctx, port, link, from.Is6(), beaconName, []uint16{dns.TypePTR}, func(m *dns.Msg, sender netip.Addr) bool {
		if slices.ContainsFunc(readBeacons(m, time.Time{}), func(a beaconAnswer) bool {
			return a.Address == sender && a.Cluster == f.Cluster && f.Search.Secrets.Understands(a.Fingerprint)
		}) {
			boards = append(boards, sender)
		}
		return len(boards) < eagerJoins
	})
	return boards
}

// seedAddresses resolves the seeds on all networks. Gossip reports those that fail.
func (s *Search) seedAddresses(ctx context.Context) []netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found := make([][]netip.Addr, len(s.Seeds))
	var asking sync.WaitGroup
	for i, seed := range s.Seeds {
		asking.Go(func() { found[i], _ = Lookup(ctx, seed.Host) })
	}
	asking.Wait()
	all := slices.Concat(found...)
	for i, a := range all {
		all[i] = a.Unmap()
	}
	return all
}
