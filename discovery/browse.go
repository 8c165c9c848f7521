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

// Browse returns the gossip ports that beacons show for a cluster name, whatever their secret. It is for machines that
// do not gossip, and takes under a second. The result is anybody's word.
func Browse(ctx context.Context, cluster string) (found []netip.AddrPort) {
	askAllLinks(ctx, beaconName, []uint16{dns.TypePTR}, func(m *dns.Msg) {
		for _, a := range readBeacons(m, time.Time{}) {
			at := netip.AddrPortFrom(a.Address, uint16(a.port))
			if a.Cluster == cluster && len(found) < maxBeacons && !slices.Contains(found, at) {
				found = append(found, at)
			}
		}
	})
	return found
}

// Lookup returns the addresses of a host, for machines that do not gossip. It also resolves names under .local.
func Lookup(ctx context.Context, host string) (found []netip.Addr, err error) {
	if address, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{address}, nil
	}
	if IsMulticastName(host) {
		askAllLinks(ctx, dns.Fqdn(host), []uint16{dns.TypeA, dns.TypeAAAA}, func(m *dns.Msg) {
			for _, address := range addressesOf(m, dns.Fqdn(host)) {
				if len(found) < maxBeacons && !slices.Contains(found, address) {
					found = append(found, address)
				}
			}
		})
	}
	if len(found) > 0 {
		return found, nil
	}
	return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
}

// askAllLinks asks by multicast on every interface, and hands over one answer at a time. Interfaces and IP versions
// that do not work are passed over: a laptop has many.
//
// It asks twice. The replies to a random port come by unicast, which ufw drops by default. A query from port 5353
// requests replies by multicast (RFC 6762, section 6).
func askAllLinks(ctx context.Context, name string, types []uint16, take func(*dns.Msg)) {
	var mu sync.Mutex
	more := func(m *dns.Msg, _ netip.Addr) bool {
		mu.Lock()
		defer mu.Unlock()
		take(m)
		return true
	}
	links, _ := net.Interfaces()
	var asking sync.WaitGroup
	for _, link := range links {
		if link.Flags&(net.FlagUp|net.FlagMulticast|net.FlagLoopback) != net.FlagUp|net.FlagMulticast {
			continue
		}
		for _, six := range []bool{false, true} {
			asking.Go(func() { _ = askMulticast(ctx, nil, &link, six, name, types, more) })
			asking.Go(func() {
				conn, err := listenInGroup(&link, six)
				if err != nil {
					return
				}
				port, closePort := ownQueryPort(conn)
				defer closePort()
				_ = askMulticast(ctx, port, &link, six, name, types, more)
			})
		}
	}
	asking.Wait()
}
