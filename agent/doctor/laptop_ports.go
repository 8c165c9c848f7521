package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"muster/internal/problem"
)

// closedPorts are the client ports that only the laptop does not reach.
func closedPorts(f fleet, o Observations, found []Finding) (all []Finding) {
	closed := o.Closed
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
		fault := fmt.Sprintf("cannot reach TCP port %d on %s, so etcd clients on this computer cannot connect there",
			port, join(names))
		p := problem.PortRemoteCheck.Found("this computer " + fault)
		if o.Via != "" {
			p = problem.PortRemoteCheck.Found("the ssh host " + o.Via + " " + fault).
				Because(problem.ViaClientPort.Remedy(o.Via))
		} else if own := closed[at(group[0])].WithZone(""); own.IsValid() {
			p = p.Because(problem.RemoteFirewall.Remedy().
				Then(accept(group, netip.PrefixFrom(own, own.BitLen()), false, link{Port: port})))
		}
		all = append(all, FindingAt(names, p))
	}
	return all
}
