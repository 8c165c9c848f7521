package agent

import (
	"net/netip"

	"muster/agent/statedir"
	"muster/discovery"
	"muster/profiles"
)

// selector says which address the owner wants. The board's own flags count more than the profile.
func (c Config) selector(p *profiles.Profile) discovery.Selector {
	if c.Interface != "" {
		return discovery.Selector{Fixed: c.Address, Interface: c.Interface}
	}
	return discovery.Selector{Fixed: c.Address, CIDR: p.Network.CIDR, Interface: p.Network.Interface}
}

// FirstAddress returns the address that an agent with c and p would take if it started now, and all addresses of the
// board with the lengths of their subnets.
func FirstAddress(c Config, p *profiles.Profile) (first netip.Addr, all []netip.Prefix, err error) {
	network, err := discovery.ReadNetwork()
	if err != nil {
		return first, nil, err
	}
	record, err := statedir.RecordOf(c.StateDir)
	if err != nil {
		return first, nil, err
	}
	for _, a := range network.Addrs {
		all = append(all, a.Prefix)
	}
	choice, err := c.selector(p).Pick(network, record.Address, nil)
	return choice.Address, all, err
}

// memberIsLocalEndpoint reports whether the board's member itself listens at the local endpoint, as it does in a lab
// and on a single board that stays on loopback.
func (c Config) memberIsLocalEndpoint(p *profiles.Profile) bool {
	address := c.Address
	if !address.IsValid() {
		address, _, _ = FirstAddress(c, p) // only a loopback address matters, and that is always there
	}
	return p.Etcd.LocalEndpoint == netip.AddrPortFrom(address, uint16(p.Etcd.ClientPort))
}
