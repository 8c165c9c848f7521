package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/miekg/dns"
)

// lookupHost gives the addresses behind the name of a seed.
func lookupHost(ctx context.Context, port *queryPort, host string) ([]netip.Addr, error) {
	var local error
	if IsMulticastName(host) {
		// Go's resolver, the only one in a static binary, asks DNS servers alone.
		found, err := lookupLocal(ctx, port, host)
		if len(found) > 0 {
			return found, nil
		}
		local = err
	}
	addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return nil, errors.Join(local, fmt.Errorf("cannot look up seed %s: %w", host, err))
	}
	return addresses, nil
}

// IsMulticastName reports whether a name belongs to multicast DNS (RFC 6762, section 3).
func IsMulticastName(host string) bool {
	return strings.HasSuffix(strings.ToLower(strings.TrimSuffix(host, ".")), ".local")
}

// lookupLocal asks the network of this board's own address by multicast.
func lookupLocal(ctx context.Context, port *queryPort, host string) ([]netip.Addr, error) {
	own := port.address()
	ifi, v4, v6, err := multicastInterface(own)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve %s by mDNS: %w", host, err)
	}
	var mu sync.Mutex
	var found []netip.Addr
	var asking sync.WaitGroup
	errs := make([]error, 2)
	for i, on := range []bool{v4, v6} {
		if !on {
			continue
		}
		asking.Go(func() {
			errs[i] = askMulticast(ctx, port, ifi, i == 1, dns.Fqdn(host), []uint16{dns.TypeA, dns.TypeAAAA},
				func(m *dns.Msg, _ netip.Addr) bool {
					mu.Lock()
					defer mu.Unlock()
					found = append(found, addressesOf(m, dns.Fqdn(host))...)
					return true
				})
		})
	}
	asking.Wait()
	slices.SortFunc(found, netip.Addr.Compare)
	if found = slices.Compact(found); len(found) > 0 {
		return found, nil
	}
	nobody := fmt.Errorf("no machine on the network of %s responds to the mDNS name %s", own, host)
	return nil, errors.Join(append(errs, nobody)...)
}

// addressesOf takes the addresses of a name out of an answer.
func addressesOf(m *dns.Msg, name string) []netip.Addr {
	var out []netip.Addr
	for _, rr := range append(m.Answer, m.Extra...) {
		var ip net.IP
		switch rr := rr.(type) {
		case *dns.A:
			ip = rr.A
		case *dns.AAAA:
			ip = rr.AAAA
		}
		if a, ok := netip.AddrFromSlice(ip); ok && strings.EqualFold(rr.Header().Name, name) && plausible(a.Unmap()) {
			out = append(out, a.Unmap())
		}
	}
	return out
}
