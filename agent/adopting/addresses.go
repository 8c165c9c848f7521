package adopting

import (
	"cmp"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"muster/internal/problem"
	"muster/profiles"
)

// Listens are the URLs at which a server listens, as lists with commas. All are empty if its flags are not known.
type Listens struct {
	Clients, Peers string
	HTTP           string // listen-client-http-urls
	Metrics        string
}

func (f flags) listens() Listens {
	return Listens{Clients: cmp.Or(f["listen-client-urls"], "http://localhost:2379"),
		Peers: cmp.Or(f["listen-peer-urls"], "http://localhost:2380"), HTTP: f["listen-client-http-urls"],
		Metrics: f["listen-metrics-urls"]}
}

func urlList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

// listener is a URL at which a member is served.
type listener struct {
	url, scheme string
	addresses   []netip.Addr // none for a unix socket, and for a name that is not known
	port        uint16
}

// parseListener reads a URL. names are the addresses of host names.
func parseListener(text string, names map[string][]netip.Addr) listener {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" {
		return listener{url: text}
	}
	port, _ := strconv.ParseUint(u.Port(), 10, 16) // etcd demands one
	l := listener{url: text, scheme: u.Scheme, addresses: names[u.Hostname()], port: uint16(port)}
	if ip, err := netip.ParseAddr(u.Hostname()); err == nil {
		l.addresses = []netip.Addr{ip.Unmap()}
	} else if u.Hostname() == "localhost" {
		l.addresses = []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1})} // Go binds only this one
	}
	return l
}

// wildcard reports whether l listens at every address. Go takes both 0.0.0.0 and [::] for both families.
func (l listener) wildcard() bool { return slices.ContainsFunc(l.addresses, netip.Addr.IsUnspecified) }

// reaches reports whether all who can reach ip can reach l. The board's own programs reach every address.
func (l listener) reaches(ip netip.Addr) bool {
	return l.wildcard() || slices.Contains(l.addresses, ip) || ip.IsLoopback() && len(l.addresses) > 0
}

type listeners []listener

func (ls listeners) String() string {
	var urls []string
	for _, l := range ls {
		urls = append(urls, l.url)
	}
	return cmp.Or(strings.Join(urls, ", "), "no known address")
}

// without names the listeners that kept does not replace.
func (ls listeners) without(kept listeners) (lost listeners) {
	for _, l := range ls {
		alike := slices.DeleteFunc(slices.Clone(kept), func(k listener) bool {
			return k.scheme != l.scheme || k.port != l.port
		})
		if slices.ContainsFunc(alike, func(k listener) bool { return slices.Contains(l.addresses, k.addresses[0]) }) {
			continue
		}
		if l.wildcard() && len(alike) > 0 {
			l.url += " at the board's other addresses"
		}
		lost = append(lost, l)
	}
	return lost
}

// served is where a member is served. The json ports give the keys only if the gateway is on.
type served struct{ clients, json, peers, metrics listeners }

// before is where the old server is served. Without its flags, the advertised URLs are all that is known.
func (f Facts) before() served {
	parse := func(urls []string) (ls listeners) {
		for _, text := range urls {
			ls = append(ls, parseListener(text, f.names))
		}
		return ls
	}
	if at := f.Server.Listens; at != (Listens{}) {
		return served{clients: parse(urlList(at.Clients)), json: parse(urlList(at.HTTP)),
			peers: parse(urlList(at.Peers)), metrics: parse(urlList(at.Metrics))}
	}
	s := served{clients: parse(f.own().ClientURLs), peers: parse(f.own().PeerURLs)}
	for i, l := range s.clients {
		// A server in a container often advertises a wildcard, whichever addresses of the board led to it.
		if l.wildcard() {
			s.clients[i].addresses = nil
		}
	}
	return s
}

// after is where the agent will serve the member.
func (f Facts) after(p *profiles.Profile) served {
	scheme := "http://"
	if p.Etcd.TLS {
		scheme = "https://"
	}
	at := func(a netip.AddrPort) listener { return parseListener(scheme+a.String(), nil) }
	client := netip.AddrPortFrom(f.board.Address, uint16(p.Etcd.ClientPort))
	s := served{clients: listeners{at(client)},
		peers: listeners{at(netip.AddrPortFrom(f.board.Address, uint16(p.Etcd.PeerPort)))}}
	if local := p.Etcd.LocalEndpoint; local.IsValid() && local != client {
		s.clients = append(s.clients, at(local))
	}
	return s
}

// openAt returns the listener by which everybody who reaches the board's address can read the keys already.
func (f Facts) openAt() (listener, bool) {
	clients := f.before().clients
	i := slices.IndexFunc(clients, func(l listener) bool { return l.scheme == "http" && l.reaches(f.board.Address) })
	if i < 0 {
		return listener{}, false
	}
	return clients[i], true
}

// private reports whether http at the board's address would let more machines read the keys than now. If it would not,
// the peer port and the local endpoint let nobody else read them either.
func (f Facts) private() bool {
	_, open := f.openAt()
	return f.board.Address.IsValid() && (!open || f.shut)
}

// takesTLS reports whether the member can change to https as it is adopted. Old peers could not talk to it.
func (f Facts) takesTLS() bool {
	return len(f.Members) == 1 || f.Stopped && slices.ContainsFunc(f.before().peers,
		func(l listener) bool { return l.scheme == "https" })
}

// exposureRefusal is refusal for a profile that would open the keys to more machines.
func exposureRefusal(f Facts, p *profiles.Profile) (why string, hint problem.Remedy) {
	if p.Etcd.TLS || !f.private() {
		return "", problem.Remedy{}
	}
	opened := f.after(p).clients[0].url
	why = fmt.Sprintf("the old server %s %s", f.verb(), f.before().clients)
	if f.shut {
		why += ", but does not respond at " + f.board.Address.String()
	}
	why += fmt.Sprintf(". With etcd.tls: false, anyone who can reach %s could read and write all keys", opened)
	if f.takesTLS() {
		hint = problem.AdoptWithTLS.Remedy()
	}
	hint = hint.Or(f.keepAddress(p)).Else(problem.AdoptByMigration.Remedy())
	return why, hint.Then(problem.AdoptOpenly.Remedy(opened))
}

func (f Facts) verb() string {
	if f.Server.Listens == (Listens{}) {
		return "advertised"
	}
	return "listens at"
}

// keepAddress says how the agent takes an address at which the keys are open already, if there is one.
func (f Facts) keepAddress(p *profiles.Profile) problem.Remedy {
	var keep netip.Prefix
	for _, l := range f.before().clients {
		for _, own := range f.board.All {
			// On loopback the member reaches no other member, and other boards would found a cluster without it.
			usable := !own.Addr().IsLoopback() || !keep.IsValid() && len(f.Members) == 1 && p.Boards == 1
			if usable && l.scheme == "http" && own.Addr() != f.board.Address &&
				slices.Contains(l.addresses, own.Addr()) {
				keep = own
			}
		}
	}
	switch {
	case !keep.IsValid():
		return problem.Remedy{}
	case f.board.Pinned || keep.Contains(f.board.Address):
		return problem.AdoptPinAddress.Remedy(keep.Addr().String())
	}
	return problem.AdoptPinNetwork.Remedy(keep.Masked().String(), keep.Addr().String())
}

// Addresses names the member's addresses before and after the adoption, in lines for the owner.
func Addresses(f Facts, p *profiles.Profile) []string {
	if !f.board.Address.IsValid() {
		return nil
	}
	before, after := f.before(), f.after(p)
	lines := []string{
		fmt.Sprintf("Clients: the old server %s %s, and the agent will listen at %s", f.verb(), before.clients, after.clients),
		fmt.Sprintf("Peers: the old server %s %s, and the agent will listen at %s", f.verb(), before.peers, after.peers)}
	if p.Etcd.TLS && !f.Server.ejected() {
		lines = append(lines, problem.AdoptCertificate.Refuses(
			"note: clients must use https and a certificate from this fleet, even if they run on this board").Text())
	}
	lose := func(who string, had, kept listeners, remedy string) {
		if lost := had.without(kept); len(lost) > 0 {
			lines = append(lines, fmt.Sprintf("note: %s will no longer be able to connect to %s. %s", who, lost, remedy))
		}
	}
	lose("clients", slices.Concat(before.clients, before.json), after.clients,
		"To change the client addresses, set network.cidr, etcd.client_port and etcd.local_endpoint in the profile")
	lose("peers", before.peers, after.peers, "To change the peer address, set network.cidr and etcd.peer_port in the profile")
	lose("monitoring tools", before.metrics, nil, "They can read /metrics and /health on etcd's client port instead")
	if !slices.ContainsFunc(before.peers, func(l listener) bool { return l.reaches(f.board.Address) }) {
		lines = append(lines, fmt.Sprintf("note: the peer port will be open to the network at %s. If a firewall "+
			"protects the client port, it must protect this port too", after.peers))
	}
	return lines
}

// onlyLocal reports whether there are URLs, and all lead to the machine on which they are used.
func onlyLocal(urls []string) bool {
	return len(urls) > 0 && !slices.ContainsFunc(urls, func(text string) bool {
		l := parseListener(text, nil)
		return l.scheme != "" && !slices.ContainsFunc(l.addresses, netip.Addr.IsLoopback)
	})
}
