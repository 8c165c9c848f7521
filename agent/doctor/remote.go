package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// ExamineFrom is Examine on a machine that is no board. closed holds the members' client ports that it does not reach,
// each with its own address on the way there; the zero address if it has no route.
func ExamineFrom(r control.Reports, closed map[netip.AddrPort]netip.Addr) []Finding {
	all := Examine(r)
	at := func(b *board) netip.AddrPort {
		address, _ := netip.ParseAddr(b.Address)
		return netip.AddrPortFrom(address, uint16(b.ClientPort))
	}
	// A member that does not serve has an entry already.
	shut := fleetOf(r).where(func(b *board) bool {
		_, fails := closed[at(b)]
		return fails && b.hasQuorum() && !b.excused && !slices.ContainsFunc(all, func(f Finding) bool {
			return f.Check == "link/loss" && slices.Contains(f.Boards, b.Name)
		})
	})
	for _, group := range groups(shut, func(b *board) netip.AddrPort {
		return netip.AddrPortFrom(closed[at(b)], at(b).Port())
	}) {
		names, port := namesOf(group), group[0].ClientPort
		p := problem.PortRemoteCheck.Found(fmt.Sprintf("this machine does not reach TCP port %d of %s, so clients here "+
			"cannot use etcd there", port, join(names)))
		if own := closed[at(group[0])].WithZone(""); own.IsValid() {
			p = p.Because(problem.RemoteFirewall.Remedy().
				Then(accept(names, netip.PrefixFrom(own, own.BitLen()), link{Port: port}, false)))
		}
		all = append(all, FindingAt(names, p))
	}
	return gravestFirst(all)
}
