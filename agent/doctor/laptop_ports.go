package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"muster/internal/problem"
)

// closedPorts are the client ports that only the laptop does not reach.
func closedPorts(f fleet, closed map[netip.AddrPort]netip.Addr, found []Finding) (all []Finding) {
	at := func(b *board) netip.AddrPort {
		address, _ := netip.ParseAddr(b.Address)
		return netip.AddrPortFrom(address, uint16(b.ClientPort))
	}
	// A member that does not serve has an entry already.
	shut := f.where(func(b *board) bool {
		_, fails := closed[at(b)]
		return fails && b.hasQuorum() && !b.excused && !slices.ContainsFunc(found, func(f Finding) bool {
			return f.ID == "link/loss" && slices.Contains(f.Boards, b.Name)
		})
	})
	for _, group := range groups(shut, func(b *board) netip.AddrPort {
		return netip.AddrPortFrom(closed[at(b)], at(b).Port())
	}) {
		names, port := namesOf(group), group[0].ClientPort
		p := problem.PortRemoteCheck.Found(fmt.Sprintf("this computer cannot reach TCP port %d on %s, so etcd "+
			"clients on this computer cannot connect there", port, join(names)))
		if own := closed[at(group[0])].WithZone(""); own.IsValid() {
			p = p.Because(problem.RemoteFirewall.Remedy().
				Then(accept(group, netip.PrefixFrom(own, own.BitLen()), false, link{Port: port})))
		}
		all = append(all, FindingAt(names, p))
	}
	return all
}
