package agent

import (
	"net"
	"net/netip"
	"strconv"

	"muster/discovery"
)

// address is where this board is in its network.
type address struct {
	watched *discovery.AddressWatch   // nil once that has ended
	ip      netip.Addr                // zero: no address yet
	lacks   *discovery.NoAddressError // why it is not there now; nil: it is
}

// url is that of a port of this board; "" without an address.
func (p address) url(tls bool, port int) string {
	if !p.ip.IsValid() {
		return ""
	}
	scheme := "http"
	if tls {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(p.ip.String(), strconv.Itoa(port))
}

// avoidPeers keeps this board from moving to where another one is.
func (p *address) avoidPeers(g *discovery.Gossip) {
	if g == nil || p.watched == nil {
		return
	}
	var others []netip.Addr
	for _, peer := range g.Peers() {
		if peer.Alive {
			others = append(others, peer.Address)
		}
	}
	p.watched.Others(others)
}
