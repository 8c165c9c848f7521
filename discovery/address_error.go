package discovery

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"muster/internal/problem"
)

// NoAddressError explains to an owner why there is no address to advertise.
type NoAddressError struct {
	Why  string // which addresses exist, and why none is usable
	Help problem.Remedy
}

func (e *NoAddressError) Error() string { return "no address to advertise: " + e.Why }

func noAddress(why string, remedy problem.Remedy) *NoAddressError {
	return &NoAddressError{why, remedy}
}

// place is an address with its link.
type place struct {
	link   string
	prefix netip.Prefix
}

func (p place) String() string { return fmt.Sprintf("%s has %s", p.link, p.prefix) }

// fitting returns the profile setting that would select this address on every board.
func (p place) fitting() string {
	if p.prefix.IsSingleIP() {
		return "`network.interface: " + p.link + "`"
	}
	return "`network.cidr: " + p.prefix.Masked().String() + "`"
}

// whyNoAddress explains why the Selector finds no address in v. barred are the addresses that match the Selector but
// may not replace held.
func (s Selector) whyNoAddress(v Network, held Choice, barred []candidate, others []netip.Addr) *NoAddressError {
	there := v.places()
	if s.Interface != "" {
		l := slices.IndexFunc(v.Links, func(l Link) bool { return l.Name == s.Interface })
		switch {
		case l < 0 && len(there) > 0:
			return noAddress(fmt.Sprintf("network.interface is %s, but there is no such interface (%s)", s.Interface,
				list(there)),
				problem.RenamedInterface.Remedy(there[0].link, there[0].fitting()))
		case l < 0:
			return noAddress(fmt.Sprintf("network.interface is %s, but there is no such interface (available: %s)", s.Interface,
				v.names()), problem.UnknownInterface.Remedy())
		case !v.Links[l].Up:
			return noAddress(fmt.Sprintf("network.interface: %s is down or has no cable", s.Interface),
				problem.NoCableOn.Remedy(s.Interface))
		}
		there = slices.DeleteFunc(there, func(p place) bool { return p.link != s.Interface })
	}
	switch {
	case len(barred) > 0:
		return v.whyBarred(held, barred[0], others)
	case len(there) == 0:
		return v.whyNoLink(s.Interface)
	case s.CIDR.IsValid():
		return noAddress(fmt.Sprintf("no usable address inside network.cidr %s%s (%s)", s.CIDR,
			onInterface(s.Interface), list(there)),
			problem.OutsideCIDR.Remedy(there[0].fitting(), s.CIDR.String()))
	case len(v.Defaults) == 0:
		return noAddress(fmt.Sprintf("cannot choose an address because there is no default route, and neither "+
			"network.cidr nor network.interface is set (%s)", list(there)),
			problem.NoDefaultRoute.Remedy(there[0].fitting()))
	}
	route, _ := v.link(v.Defaults[0].Link)
	return noAddress(fmt.Sprintf("the default route uses %s, which is down or has no usable address yet (%s)", route.Name, list(there)),
		problem.DeadDefaultRoute.Remedy(route.Name, there[0].fitting()))
}

func onInterface(name string) string {
	if name == "" {
		return ""
	}
	return " on network.interface " + name
}

// whyBarred explains why a matching address may not replace the one that is gone.
func (v Network) whyBarred(held Choice, c candidate, others []netip.Addr) *NoAddressError {
	l, _ := v.link(c.Link)
	there := place{l.Name, c.Prefix}
	if slices.Contains(others, c.ip) {
		return noAddress(fmt.Sprintf("%s, but another online board already uses that address", there),
			problem.AddressOfBoard.Remedy())
	}
	why := "may be a floating IP"
	if c.grade == Inner {
		why = "belongs to a container network"
	}
	return noAddress(fmt.Sprintf("the board lost its address %s. %s, but that address %s, so it is not used", held.Address,
		there, why), problem.BarredAddress.Remedy(c.ip.String(), l.Name))
}

// whyLost names a lost address and the likely cause, for a board that reaches nobody from the next one.
func (v Network) whyLost(lost Loss, next candidate) *NoAddressError {
	cause, help := "its interface may be down, or its DHCP lease may have expired", problem.AddressLost.Remedy()
	switch i := slices.IndexFunc(v.Links, func(l Link) bool { return l.Name == lost.Link }); {
	case lost.Link == "":
	case i < 0:
		cause, help = "the interface "+lost.Link+" is missing", problem.MissingAdapter.Remedy(lost.Link)
	case !v.Links[i].Up:
		cause, help = lost.Link+" is down or has no cable", problem.NoCableOn.Remedy(lost.Link)
	case slices.ContainsFunc(v.on(v.Links[i].Index), func(a netip.Addr) bool {
		return a.Is4() == lost.Address.Is4() && !a.IsLinkLocalUnicast()
	}):
		cause, help = lost.Link+" now has a different address, possibly on another network", problem.OtherNetwork.Remedy(lost.Link)
	default:
		cause, help = lost.Link+" is up, so its DHCP lease has probably expired", problem.LeaseEnded.Remedy()
	}
	return noAddress(fmt.Sprintf("the board lost its address %s (%s), and cannot reach any other board from %s on %s",
		lost.Address, cause, next.ip, next.link), help)
}

// whyNoLink explains why no link has an address that other boards could use. If only is set, other links are ignored.
func (v Network) whyNoLink(only string) *NoAddressError {
	var down, up, odd []string
	help := problem.NoLease.Remedy()
	for _, l := range v.Links {
		switch {
		case l.Loopback || l.Kind == "dummy" || l.Master != 0 || v.inner(l) || only != "" && l.Name != only:
		case !l.Up:
			down = append(down, l.Name)
		default:
			up = append(up, l.Name)
		}
	}
	for _, a := range v.Addrs {
		l, _ := v.link(a.Link)
		ip := a.Prefix.Addr()
		switch {
		case !slices.Contains(up, l.Name):
		case a.Duplicate:
			odd = append(odd, fmt.Sprintf("%s has %s, but another machine on the network has it too", l.Name, ip))
			help = problem.AddressOfMachine.Remedy()
		case a.Tentative:
			odd = append(odd, fmt.Sprintf("duplicate address detection for %s is still running on %s", ip, l.Name))
		case ip.Is4() && ip.IsLinkLocalUnicast():
			odd = append(odd, fmt.Sprintf("%s has only the self-assigned address %s, which usually means that no "+
				"DHCP server responded",
				l.Name, ip))
			help = problem.OnlyLinkLocal.Remedy()
		}
	}
	if len(odd) == 0 {
		for _, a := range v.Addrs {
			if l, _ := v.link(a.Link); slices.Contains(up, l.Name) && a.Prefix.Addr().IsLinkLocalUnicast() {
				odd = append(odd, fmt.Sprintf("%s has only the IPv6 link-local address %s, which other boards cannot use", l.Name, a.Prefix.Addr()))
			}
		}
	}
	switch {
	case len(odd) > 0:
		return noAddress(strings.Join(odd, ", and "), help)
	case len(up) > 0:
		return noAddress("there is no address on "+strings.Join(up, " and ")+" yet", help)
	case len(down) > 0:
		return noAddress("no link on "+strings.Join(down, " and ")+" (disabled, or no cable)", problem.NoCable.Remedy())
	}
	return noAddress("there is no network interface other than loopback", problem.NoDriver.Remedy())
}

// places returns the addresses at which other boards could reach this one, the likeliest first.
func (v Network) places() []place {
	var out, later []place
	for _, a := range v.usable() {
		l, _ := v.link(a.Link)
		switch {
		case l.Loopback || a.Prefix.Addr().IsLinkLocalUnicast() || v.inner(l):
		case v.grade(a, l, false) == Ordinary:
			out = append(out, place{l.Name, a.Prefix})
		default:
			later = append(later, place{l.Name, a.Prefix})
		}
	}
	return append(out, later...)
}

func (v Network) names() string {
	var all []string
	for _, l := range v.Links {
		all = append(all, l.Name)
	}
	return strings.Join(all, ", ")
}

// list formats the first three places.
func list(there []place) string {
	var all []string
	for _, p := range there[:min(len(there), 3)] {
		all = append(all, p.String())
	}
	return strings.Join(all, ", ")
}
