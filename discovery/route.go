package discovery

import (
	"fmt"
	"net/netip"
	"slices"

	"muster/internal/problem"
)

// Hop is where the kernel sends the packets for an address. It is zero if that is not known.
type Hop struct {
	Interface string
	Router    netip.Addr // zero: the address is reached directly
}

func (h Hop) String() string {
	if h.Router.IsValid() {
		return h.Interface + " and the router " + h.Router.String()
	}
	return h.Interface
}

// Detour returns an error if another board is in the subnet of this board's address, and the route to it uses an
// interface that is not in that subnet. hopTo is [HopTo], except in tests.
func (v Network) Detour(own netip.Addr, boards []netip.Addr, hopTo func(from, to netip.Addr) Hop) *NoAddressError {
	places := v.places()
	i := slices.IndexFunc(places, func(p place) bool { return p.prefix.Addr() == own })
	for _, to := range boards {
		if i < 0 || !places[i].prefix.Contains(to) || slices.ContainsFunc(v.Addrs, func(a Addr) bool { return a.Prefix.Addr() == to }) {
			continue
		}
		hop, subnet := hopTo(own, to), places[i].prefix.Masked()
		if hop.Interface != "" && !slices.ContainsFunc(places, func(p place) bool { return p.link == hop.Interface && p.prefix.Contains(to) }) {
			return noAddress(fmt.Sprintf("its route to %s goes through %s, although %s is on %s", to, hop, subnet, places[i].link),
				problem.Detour.Remedy(subnet.String(), hop.Interface))
		}
	}
	return nil
}
