package discovery

import (
	"cmp"
	"math"
	"net/netip"
	"slices"
	"strings"
)

// Selector is the address that the owner wants to be advertised. The zero value
// leaves it to the default route.
type Selector struct {
	Fixed     netip.Addr   // exactly this one
	CIDR      netip.Prefix // network.cidr: one inside
	Interface string       // network.interface: one of its own; with CIDR both must hold
}

func (s Selector) String() string {
	var wants []string
	if s.Fixed.IsValid() {
		wants = append(wants, "address "+s.Fixed.String())
	}
	if s.CIDR.IsValid() {
		wants = append(wants, "cidr "+s.CIDR.String())
	}
	if s.Interface != "" {
		wants = append(wants, "interface "+s.Interface)
	}
	return strings.Join(wants, " ")
}

// Link is a network interface.
type Link struct {
	Index    int
	Name     string
	Up       bool // switched on, and not known to be without carrier
	Loopback bool
	Kind     string // as `ip -d link` prints it: "bridge", "vxlan"; "device" is hardware
	Master   int    // Link.Index of the bridge or bond that it is a port of; 0: none
}

// Addr is an address on a link.
type Addr struct {
	Link       int // Link.Index
	Prefix     netip.Prefix
	Secondary  bool // IPv4: a later address of the same subnet
	Deprecated bool // its preferred lifetime is over
	Tentative  bool // duplicate address detection is under way, or has failed
	Duplicate  bool // it has failed: another machine has this address (RFC 4862, 5.4.5)
	Expires    bool // it has a lifetime, as from DHCP or a router's advertisement
	Temporary  bool // IPv6 privacy address (RFC 8981): gone tomorrow
}

// Route is a default route.
type Route struct {
	Link    int        // Link.Index
	Gateway netip.Addr // zero: none
	Source  netip.Addr // preferred source; zero: none given
	Metric  int        // lower wins
	V6      bool
}

// Network is what the kernel knows about links, addresses and default routes.
type Network struct {
	Links    []Link
	Addrs    []Addr
	Defaults []Route // in the kernel's order
}

// Grade is how likely an address is to stay with its board. Lower is better.
type Grade int

const (
	// Ordinary is an address in a subnet, a DHCPv6 lease, or one that the default route names as its source.
	Ordinary Grade = iota
	// Passing addresses may be gone tomorrow: deprecated and temporary ones, and host prefixes
	// (/32, /128), as which kube-vip, MetalLB and keepalived let a service address float
	// between boards. Some DHCP servers give nothing else, so they are not refused.
	Passing
	// Inner addresses belong to bridges and tunnels that container networks make: other boards
	// cannot reach them, and often have the same ones.
	Inner
)

// Choice is the address that a board advertises, and how it came to it.
type Choice struct {
	Address netip.Addr `json:"address"`
	Grade   Grade      `json:"grade"`
	For     string     `json:"for,omitempty"` // the Selector that it was chosen for, printed
	// Link names the interface that has Address. It may be missing or stale, and never decides by itself that a board
	// leaves an address.
	Link string `json:"link,omitempty"`
	Lost Loss   `json:"lost,omitzero"`
}

// Loss is an address that a board did not leave, but lost.
type Loss struct {
	Address netip.Addr `json:"address"`
	Link    string     `json:"link,omitempty"`
	// Instead is the Choice.Address that this refers to. A stored board.json may have the Loss of another address.
	Instead netip.Addr `json:"instead"`
	// Alone is set until another board has answered since the loss.
	Alone bool `json:"alone,omitempty"`
}

// candidate is an address that fits a Selector.
type candidate struct {
	Addr
	ip    netip.Addr
	link  string
	grade Grade
	routing
	order int // the oldest first
}

// routing describes the best default route that goes through the link of an address, or names it as its source.
type routing struct {
	metric  int  // math.MaxInt: there is no such route
	place   int  // among the routes with that metric, of which the kernel takes the first
	source  bool // the route is that first one, and names the address
	gateway bool // the route's gateway is in the subnet of the address
}

// configured reports whether the owner has made the address the source of its route. DHCP clients name every lease so,
// which is no reason to leave another address.
func (c candidate) configured() bool { return c.source && !c.Expires }

// Pick chooses an address by the kernel's view alone; an AddressWatch also asks the fleet before it moves.
// Fixed is taken as it is. Else held, which the board has or last had, stays while it is there, unless another one is
// better: by the Grade, or by the default route through its link (IPv4 before IPv6, then the lowest metric).
// Of equally good addresses, a board without one takes the source that the kernel would use on that route.
//
// When held is gone, only an address of at least its Grade takes its place: a
// DHCP client that takes its own address away for a moment must not move the board to one that
// floats, nor a pulled cable to a container bridge. A held address that was chosen for another
// Selector bars nothing. others are the addresses of other living boards; none of them is newly taken.
// The error is a *NoAddressError.
func (s Selector) Pick(v Network, held Choice, others []netip.Addr) (Choice, error) {
	if s.Fixed.IsValid() {
		return Choice{Address: s.Fixed, For: s.String()}, nil
	}
	ranked, none := s.rank(v, held, others)
	if none != nil {
		return Choice{}, none
	}
	return Choice{Address: ranked[0].ip, Grade: ranked[0].grade, For: s.String()}, nil
}

// rank returns the addresses that Pick chooses from, the best first, or why there is none. The address that held has
// replaced counts as held too, and wins a tie.
func (s Selector) rank(v Network, held Choice, others []netip.Addr) ([]candidate, *NoAddressError) {
	worst := Inner
	if held.Address.IsValid() && held.For == s.String() {
		worst = held.Grade
	}
	own := []netip.Addr{held.Address, held.Lost.Address}
	var fit, barred []candidate
	for _, c := range s.candidates(v, own) {
		if c.ip != held.Address && (c.grade > worst && c.ip != held.Lost.Address || slices.Contains(others, c.ip)) {
			barred = append(barred, c)
			continue
		}
		fit = append(fit, c)
	}
	if len(fit) == 0 {
		return nil, s.whyNoAddress(v, held, barred, others)
	}
	slices.SortFunc(fit, func(a, b candidate) int {
		return cmp.Or(
			compareBool(a.ip.Is6(), b.ip.Is6()),
			cmp.Compare(a.grade, b.grade),
			cmp.Compare(a.metric, b.metric),
			compareBool(b.configured(), a.configured()),
			cmp.Compare(slices.Index(own, b.ip), slices.Index(own, a.ip)),
			cmp.Compare(a.place, b.place),
			compareBool(b.source, a.source),
			compareBool(a.ip.IsLoopback(), b.ip.IsLoopback()),
			compareBool(a.Deprecated, b.Deprecated),
			compareBool(a.Temporary, b.Temporary),
			compareBool(b.gateway, a.gateway),
			compareBool(a.Secondary, b.Secondary),
			compareBool(a.Prefix.IsSingleIP(), b.Prefix.IsSingleIP()),
			cmp.Compare(a.order, b.order),
		)
	})
	for i, c := range fit {
		if c.ip == held.Address {
			// It may be deprecated for a while: what floats is no better then.
			fit[i].grade = min(c.grade, worst)
		}
	}
	return fit, nil
}

// candidates are the addresses that the Selector admits. Without CIDR and Interface those are
// the addresses on links with a default route; those held are admitted without one, because a
// router that is off takes no address away.
func (s Selector) candidates(v Network, held []netip.Addr) []candidate {
	var out []candidate
	for i, a := range v.usable() {
		l, _ := v.link(a.Link)
		c := candidate{Addr: a, ip: a.Prefix.Addr(), link: l.Name, routing: v.routed(a), order: i}
		if c.ip.Is6() {
			c.order = -i // the kernel lists the newest IPv6 address first
		}
		source := slices.ContainsFunc(v.Defaults, func(r Route) bool { return r.Source == c.ip })
		named := s.Interface == l.Name
		switch {
		case s.Interface != "" && !named:
		case s.CIDR.IsValid() && !s.CIDR.Contains(c.ip):
		case c.ip.IsLinkLocalUnicast() && (c.ip.Is6() || !s.CIDR.Addr().IsLinkLocalUnicast()):
			// An IPv6 one means nothing without the name of the link.
		case l.Loopback && !named && !source && !(c.ip.IsLoopback() && s.CIDR.Addr().IsLoopback()):
			// Anycast and direct server return put one address on lo of all boards.
		case s == Selector{} && c.metric == math.MaxInt && !slices.Contains(held, c.ip):
		default:
			c.grade = v.grade(a, l, named || source)
			if source && !a.Deprecated {
				c.grade = Ordinary
			}
			out = append(out, c)
		}
	}
	return out
}

func (v Network) grade(a Addr, l Link, named bool) Grade {
	fromDHCPv6 := a.Prefix.Addr().Is6() && a.Expires // always a host prefix; a service address has no lifetime
	switch {
	case !named && v.inner(l):
		return Inner
	case a.Deprecated, a.Temporary, a.Prefix.IsSingleIP() && !fromDHCPv6, a.Prefix.Addr().IsLoopback():
		return Passing
	}
	return Ordinary
}

// inner reports whether a link leads to containers on this board rather than to other boards.
// A bridge with a network interface in it, and whatever has a default route, is the owner's.
func (v Network) inner(l Link) bool {
	if slices.ContainsFunc(v.Defaults, func(r Route) bool { return r.Link == l.Index }) {
		return false
	}
	switch l.Kind {
	case "vxlan", "geneve", "ipip", "ip6tnl", "gre", "gretap", "sit", "wireguard", "tun", "tuntap", "openvswitch":
		return true
	case "bridge":
		return !slices.ContainsFunc(v.Links, func(port Link) bool {
			return port.Master == l.Index && !slices.Contains([]string{"veth", "tun", "tuntap", "dummy", "vxlan"},
				port.Kind)
		})
	}
	return false
}

// routed finds the best default route for an address. One that is named as a route's source may sit on another link.
func (v Network) routed(a Addr) routing {
	best, ip, places := routing{metric: math.MaxInt}, a.Prefix.Addr(), map[int]int{}
	for _, r := range v.Defaults {
		if r.V6 != ip.Is6() {
			continue
		}
		place, named := places[r.Metric], r.Source == ip
		places[r.Metric]++
		if (named || r.Link == a.Link) && r.Metric < best.metric {
			best = routing{metric: r.Metric, place: place, source: named && place == 0, gateway: a.Prefix.Contains(r.Gateway)}
		}
	}
	return best
}

func (v Network) link(index int) (Link, bool) {
	i := slices.IndexFunc(v.Links, func(l Link) bool { return l.Index == index })
	if i < 0 {
		return Link{}, false
	}
	return v.Links[i], true
}

// linkOf returns the link that has a usable address.
func (v Network) linkOf(ip netip.Addr) (index int, ok bool) {
	for _, a := range v.usable() {
		if a.Prefix.Addr() == ip {
			return a.Link, true
		}
	}
	return 0, false
}

// on returns the usable addresses of a link.
func (v Network) on(link int) []netip.Addr {
	var out []netip.Addr
	for _, a := range v.usable() {
		if a.Link == link {
			out = append(out, a.Prefix.Addr())
		}
	}
	return out
}

// Addresses are this machine's own ones by which another board may know it: those
// at which it can be reached, and those that the kernel may dial from. Links that
// are down, loopback and link-local addresses, and addresses that are tentative or
// were found to be a duplicate are left out. Sorted, IPv4 first, each once.
func (v Network) Addresses() []netip.Addr {
	var out []netip.Addr
	for _, a := range v.usable() {
		if ip := a.Prefix.Addr(); !ip.IsLoopback() && !ip.IsLinkLocalUnicast() {
			out = append(out, ip)
		}
	}
	slices.SortFunc(out, netip.Addr.Compare)
	return slices.Compact(out)
}

// usable are the addresses on links that are up.
func (v Network) usable() []Addr {
	var out []Addr
	for _, a := range v.Addrs {
		ip := a.Prefix.Addr()
		if l, ok := v.link(a.Link); ok && l.Up && ip.IsValid() && !a.Tentative && !ip.IsUnspecified() &&
			!ip.IsMulticast() {
			out = append(out, a)
		}
	}
	return out
}

// compareBool sorts false before true.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
