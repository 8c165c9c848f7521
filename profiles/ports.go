package profiles

import "net/netip"

// Port is a TCP port on which a board listens.
type Port struct {
	Key     string
	Number  int        // 0: off
	Address netip.Addr // zero: the board's address
	UDP     bool       // as well
}

// Ports returns the ports that the profile sets.
func (p *Profile) Ports() []Port {
	return []Port{
		{Key: "discovery.gossip_port", Number: p.Discovery.GossipPort, UDP: true},
		{Key: "etcd.client_port", Number: p.Etcd.ClientPort},
		{Key: "etcd.peer_port", Number: p.Etcd.PeerPort},
		// This may equal the client port, and does by default, because it is on loopback.
		{Key: "etcd.local_endpoint", Number: int(p.Etcd.LocalEndpoint.Port()), Address: p.Etcd.LocalEndpoint.Addr()},
		{Key: "page.listen", Number: int(p.Page.Port()), Address: p.Page.Addr()},
	}
}
