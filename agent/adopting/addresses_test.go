package adopting

import (
	"cmp"
	"net/netip"
	"strings"
	"testing"

	"muster/profiles"
)

// move is a member on a board with three networks, and the profile that adopts it.
type move struct {
	listens    Listens
	advertised string // of a stopped member
	address    string // that the agent takes; "": the LAN's
	members    int    // 0: one
	tls        bool
	change     func(*Facts, *profiles.Profile)
}

func (m move) facts() (Facts, *profiles.Profile) {
	n := max(m.members, 1)
	p := &profiles.Profile{Boards: n, Voters: n, Etcd: profiles.Etcd{TLS: m.tls, ClientPort: 2379, PeerPort: 2380,
		Quota: 1 << 30, LocalEndpoint: netip.MustParseAddrPort("127.0.0.1:2379")}}
	f := cluster(func(f *Facts) { f.Members = f.Members[:n] })
	f.board.Address = netip.MustParseAddr(cmp.Or(m.address, "10.0.0.1"))
	for _, own := range []string{"127.0.0.1/8", "::1/128", "10.0.0.1/24", "10.0.0.2/24", "10.8.0.1/16", "fd00::1/64"} {
		f.board.All = append(f.board.All, netip.MustParsePrefix(own))
	}
	if f.Stopped = m.listens == (Listens{}); f.Stopped {
		f.Members[0].ClientURLs = urlList(m.advertised)
		f.names = map[string][]netip.Addr{"pi": {netip.MustParseAddr("10.0.0.1")}}
	} else {
		f.Server.Listens = m.listens
		f.Server.Listens.Peers = cmp.Or(m.listens.Peers, "http://10.0.0.1:2380")
	}
	if m.change != nil {
		m.change(&f, p)
	}
	return f, p
}

func clientsAt(urls string) Listens { return Listens{Clients: urls} }

// TestExposure: keys are never opened to more machines without TLS, and the hint offers only ways that fit.
func TestExposure(t *testing.T) {
	const tls, stay, snapshot = "set `tls: true`", "`cidr: 127.0.0.0/8`", "save a snapshot"
	local := clientsAt("http://localhost:2379")
	for name, c := range map[string]struct {
		move
		ways []string // none: not refused
	}{
		"Debian's defaults":     {move{listens: flags{}.listens()}, []string{tls, stay}},
		"IPv6 loopback":         {move{listens: clientsAt("http://[::1]:2379")}, []string{tls, "`cidr: ::1/128`"}},
		"with TLS":              {move{listens: local, tls: true}, nil},
		"staying on loopback":   {move{listens: local, address: "127.0.0.1"}, nil},
		"the same address":      {move{listens: clientsAt("http://127.0.0.1:2379,http://10.0.0.1:2379")}, nil},
		"another port":          {move{listens: clientsAt("http://10.0.0.1:4001")}, nil},
		"a wildcard":            {move{listens: clientsAt("http://0.0.0.0:2379"), address: "fd00::1"}, nil},
		"a wildcard of IPv6":    {move{listens: clientsAt("http://[::]:2379")}, nil},
		"only the peers closed": {move{listens: Listens{Clients: "http://0.0.0.0:2379", Peers: "http://localhost:2380"}}, nil},
		"only the metrics open": {move{listens: Listens{Clients: local.Clients, Metrics: "http://0.0.0.0:2381"}},
			[]string{tls, stay}},
		"only JSON open": {move{listens: Listens{Clients: local.Clients, HTTP: "http://0.0.0.0:2381"}},
			[]string{tls, stay}},
		"certificates on the LAN": {move{listens: clientsAt("http://localhost:2379,https://0.0.0.0:2479")},
			[]string{tls, stay}},
		"a private network": {move{listens: clientsAt("http://10.8.0.1:2379,http://localhost:2379"), members: 3},
			[]string{"`cidr: 10.8.0.0/16`"}},
		"the other family": {move{listens: clientsAt("http://[fd00::1]:2379")}, []string{tls, "`cidr: fd00::/64`"}},
		"the same subnet":  {move{listens: clientsAt("http://10.0.0.2:2379")}, []string{tls, "`MUSTER_ADDRESS=10.0.0.2`"}},
		"an address by a variable": {move{listens: local,
			change: func(f *Facts, _ *profiles.Profile) { f.board.Pinned = true }}, []string{tls, "`MUSTER_ADDRESS=127.0.0.1`"}},
		"more boards to come": {move{listens: local, change: func(_ *Facts, p *profiles.Profile) { p.Boards = 3 }},
			[]string{tls}},
		"three members":          {move{listens: local, members: 3}, []string{snapshot}},
		"three members with TLS": {move{listens: local, members: 3, tls: true}, []string{snapshot}},
		"begun elsewhere": {move{listens: local, members: 3, change: func(f *Facts, _ *profiles.Profile) { f.Begun = true }},
			[]string{snapshot}},
		"flags that are not in force": {move{listens: clientsAt("http://0.0.0.0:2379"),
			change: func(f *Facts, _ *profiles.Profile) { f.shut = true }}, []string{tls}},
		"stopped, open":            {move{advertised: "http://10.0.0.1:2379"}, nil},
		"stopped, open by name":    {move{advertised: "http://pi:2379"}, nil},
		"stopped, an unknown name": {move{advertised: "http://etcd:2379"}, []string{tls}},
		"stopped, private":         {move{advertised: "http://localhost:2379"}, []string{tls, stay}},
		"stopped, a wildcard":      {move{advertised: "http://0.0.0.0:2379"}, []string{tls}},
		"stopped, nothing known":   {move{}, []string{tls}},
		"stopped, a socket":        {move{advertised: "unix://localhost:2379", address: "127.0.0.1"}, []string{tls}},
		"stopped after an eject": {move{advertised: "https://10.0.0.1:2379", members: 3,
			change: func(f *Facts, _ *profiles.Profile) { f.Members[0].PeerURLs[0] = "https://10.0.0.1:2380" }},
			[]string{tls}},
	} {
		f, p := c.facts()
		refused := Problem(f, p)
		why, hint := refused.Fault, refused.Remedy.String()
		if c.ways == nil {
			if why != "" {
				t.Errorf("%s: refused: %s", name, why)
			}
			continue
		}
		for _, want := range []string{"etcd.tls", f.before().clients.String(), "http://" + f.board.Address.String() + ":2379"} {
			if !strings.Contains(why, want) {
				t.Errorf("%s: the reason %q lacks %q", name, why, want)
			}
		}
		ways := strings.Split(hint, "; or ")
		for i, way := range ways {
			if len(ways) != len(c.ways) || !strings.Contains(way, c.ways[i]) {
				t.Errorf("%s: the hint is %q, want %q", name, hint, c.ways)
			}
		}
	}
	// Clients that work over the network are not cut off by the default of a new profile.
	if Problem(move{listens: clientsAt("http://0.0.0.0:2379"), tls: true}.facts()).ID == "" {
		t.Error("an open member is adopted with TLS")
	}
}

// TestAddresses: every address that ends or opens is told, and no other.
func TestAddresses(t *testing.T) {
	const lose = " will no longer be able to connect to "
	const lan = "http://10.0.0.1:2379"
	for name, c := range map[string]struct {
		move
		notes []string
	}{
		"the same":     {move{listens: clientsAt(lan + ",http://localhost:2379")}, nil},
		"another port": {move{listens: clientsAt("http://10.0.0.1:4001")}, []string{"clients" + lose + "http://10.0.0.1:4001. "}},
		"more addresses": {move{listens: clientsAt(lan + ",http://10.8.0.1:2379,http://[::1]:2379,unix:///run/etcd")},
			[]string{"clients" + lose + "http://10.8.0.1:2379, http://[::1]:2379, unix:///run/etcd. "}},
		"a wildcard": {move{listens: clientsAt("http://0.0.0.0:2379")}, []string{"clients" + lose + "http://0.0.0.0:2379 at the board's other"}},
		"no local endpoint": {move{listens: clientsAt(lan + ",http://localhost:2379"),
			change: func(_ *Facts, p *profiles.Profile) { p.Etcd.LocalEndpoint = netip.AddrPort{} }},
			[]string{"clients" + lose + "http://localhost:2379. "}},
		"JSON and metrics": {move{listens: Listens{Clients: lan, HTTP: "http://10.0.0.1:80", Metrics: "http://10.0.0.1:2381"}},
			[]string{"clients" + lose + "http://10.0.0.1:80. ", "monitoring tools" + lose + "http://10.0.0.1:2381. "}},
		"another peer port": {move{listens: Listens{Clients: lan, Peers: "http://10.0.0.1:7001"}},
			[]string{"peers" + lose + "http://10.0.0.1:7001. "}},
		"private peers": {move{listens: Listens{Clients: lan, Peers: "http://localhost:2380"}},
			[]string{"peers" + lose + "http://localhost:2380. ", "the peer port will be open to the network at http://10.0.0.1:2380"}},
		"to TLS": {move{listens: clientsAt("http://localhost:2379"), tls: true},
			[]string{"must use https", "clients" + lose + "http://localhost:2379. ", "peers" + lose + "http://10.0.0.1:2380. "}},
	} {
		f, p := c.facts()
		lines := Addresses(f, p)
		if len(lines) != 2+len(c.notes) {
			t.Errorf("%s: %q, want the notes %q", name, lines, c.notes)
			continue
		}
		for i, want := range append([]string{urlList(c.listens.Clients)[0], "://10.0.0.1:2380"}, c.notes...) {
			if !strings.Contains(lines[i], want) {
				t.Errorf("%s: %q lacks %q", name, lines[i], want)
			}
		}
	}
}

func TestResolve(t *testing.T) {
	names := resolve(t.Context(), []string{"http://localhost:2379", "unix://socket:1"})
	if len(names) != 1 || !names["localhost"][0].IsLoopback() {
		t.Errorf("names: %v", names)
	}
}
