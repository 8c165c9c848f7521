package discovery

import (
	"errors"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// board is a Network in the words of `ip`: "eth0 10.0.0.5/24" is an address on a link, "default eth0 100" a
// route, "no eth0" a link without carrier.
func board(t *testing.T, lines ...string) Network {
	t.Helper()
	v := Network{Links: []Link{
		{Index: 1, Name: "lo", Up: true, Loopback: true, Kind: "device"}, {Index: 2, Name: "eth0", Up: true,
			Kind: "device"},
		{Index: 3, Name: "wlan0", Up: true, Kind: "device"}, {Index: 4, Name: "docker0", Up: true, Kind: "bridge"},
		{Index: 5, Name: "cni0", Up: true, Kind: "bridge"}, {Index: 6, Name: "veth7", Up: true, Kind: "veth",
			Master: 5},
		{Index: 7, Name: "flannel.1", Up: true, Kind: "vxlan"}, {Index: 8, Name: "br0", Up: true, Kind: "bridge"},
		{Index: 9, Name: "eth1", Up: true, Kind: "device", Master: 8}, {Index: 10, Name: "kube-ipvs0", Up: true,
			Kind: "dummy"},
	}}
	link := func(name string) *Link {
		for i := range v.Links {
			if v.Links[i].Name == name {
				return &v.Links[i]
			}
		}
		t.Fatalf("no link %s", name)
		return nil
	}
	for _, line := range lines {
		switch f := strings.Fields(line); f[0] {
		case "no":
			link(f[1]).Up = false
		case "default":
			r := Route{Link: link(f[1]).Index, Metric: len(f[2]), V6: len(f) > 3 && f[3] == "v6"}
			v.Defaults = append(v.Defaults, r)
		default:
			a := Addr{Link: link(f[0]).Index, Prefix: netip.MustParsePrefix(f[1])}
			for _, flag := range f[2:] {
				a.Deprecated = a.Deprecated || flag == "deprecated"
				a.Temporary = a.Temporary || flag == "temporary"
				a.Expires = a.Expires || flag == "expires"
				a.Secondary = a.Secondary || flag == "secondary"
				a.Tentative = a.Tentative || flag == "duplicate"
				a.Duplicate = a.Duplicate || flag == "duplicate"
			}
			v.Addrs = append(v.Addrs, a)
		}
	}
	return v
}

// TestPick_HeldAddressStays: each case is a board at 10.0.0.5 or fd00::5 to which something happens.
func TestPick_HeldAddressStays(t *testing.T) {
	wide, six := Selector{CIDR: netip.MustParsePrefix("10.0.0.0/8")}, Selector{CIDR: netip.MustParsePrefix("fd00::/8")}
	at := func(s Selector, ip string) Choice { return Choice{Address: netip.MustParseAddr(ip), For: s.String()} }
	const gone = "the board lost its address 10.0.0.5"
	for name, c := range map[string]struct {
		selector Selector
		held     string
		view     []string
		others   string
		want     string
	}{
		"one address on lo of all boards": {wide, "10.0.0.5", []string{"lo 127.0.0.1/8", "lo 10.0.0.100/32",
			"eth0 10.0.0.5/24"}, "", "10.0.0.5"},
		"the same, on a board that never had one": {wide, "", []string{"lo 10.0.0.100/32", "eth0 10.0.0.5/24"}, "",
			"10.0.0.5"},
		"only that one": {wide, "", []string{"lo 10.0.0.100/32"}, "",
			"no address on eth0"},
		"a loopback link that is named": {Selector{Interface: "lo"}, "",
			[]string{"lo 127.0.0.1/8", "lo 10.7.0.1/32"}, "", "10.7.0.1"},
		"a floating address beside its own": {Selector{}, "10.0.0.5", []string{"eth0 10.0.0.100/32",
			"eth0 10.0.0.5/24", "default eth0 1"}, "", "10.0.0.5"},
		"the DHCP client takes its own away": {Selector{}, "10.0.0.5", []string{"eth0 10.0.0.100/32",
			"default eth0 1"}, "", gone},
		"the DHCP client gives another one": {Selector{}, "10.0.0.5", []string{"eth0 10.0.0.100/32",
			"eth0 10.0.0.9/24", "default eth0 1"}, "", "10.0.0.9"},
		"a host prefix is all there ever was": {Selector{}, "", []string{"eth0 10.0.0.5/32", "default eth0 1"},
			"", "10.0.0.5"},
		"a newer IPv6 address floats": {six, "fd00::5", []string{"eth0 fd00::100/128",
			"eth0 fd00::5/64"}, "", "fd00::5"},
		"a newer one floats, and its own is one too": {six, "fd00::5", []string{"eth0 fd00::100/128",
			"eth0 fd00::5/128"}, "", "fd00::5"},
		"both are host prefixes, and none was held": {six, "", []string{"eth0 fd00::100/128", "eth0 fd00::5/128"}, "",
			"fd00::5"},
		"its own is deprecated, another one floats": {six, "fd00::5", []string{"eth0 fd00::100/128",
			"eth0 fd00::5/64 deprecated"}, "", "fd00::5"},
		"its own is deprecated, there is a new one": {six, "fd00::5", []string{"eth0 fd00::9/64",
			"eth0 fd00::5/64 deprecated"}, "", "fd00::9"},
		"SLAAC has ended, and DHCPv6 gives one": {six, "fd00::5", []string{"eth0 fd00::100/128",
			"eth0 fd00::9/128 expires"}, "", "fd00::9"},
		"SLAAC beside DHCPv6": {six, "", []string{"eth0 fd00::5/64 expires", "eth0 fd00::9/128 expires"}, "", "fd00::5"},
		"its own is from DHCPv6, and SLAAC begins": {six, "fd00::9", []string{"eth0 fd00::5/64 expires",
			"eth0 fd00::9/128 expires"}, "", "fd00::9"},
		"a privacy address": {six, "fd00::5", []string{"eth0 fd00::77/64 temporary",
			"eth0 fd00::5/64"}, "", "fd00::5"},
		"cable out, a container bridge in the CIDR": {wide, "10.0.0.5", []string{"no eth0", "eth0 10.0.0.5/24",
			"cni0 10.244.1.1/24", "flannel.1 10.244.1.0/32"}, "", gone},
		"a container bridge on a new board": {wide, "", []string{"cni0 10.244.1.1/24", "eth0 10.0.0.5/24"}, "",
			"10.0.0.5"},
		"a service address on a dummy":            {wide, "10.0.0.5", []string{"kube-ipvs0 10.96.0.1/32"}, "", gone},
		"a bridge with a network interface in it": {wide, "10.0.0.5", []string{"br0 10.0.0.7/24"}, "", "10.0.0.7"},
		"cable out, Wi-Fi in the same subnet": {wide, "10.0.0.5", []string{"no eth0", "eth0 10.0.0.5/24",
			"wlan0 10.0.0.6/24", "default wlan0 ooo"}, "", "10.0.0.6"},
		"the cable is back": {wide, "10.0.0.6", []string{"eth0 10.0.0.5/24",
			"wlan0 10.0.0.6/24", "default eth0 o", "default wlan0 ooo"}, "", "10.0.0.5"},
		"the lease has another prefix": {wide, "10.0.0.5", []string{"eth0 10.0.0.5/16"}, "", "10.0.0.5"},
		"the router is off": {Selector{}, "10.0.0.5", []string{"eth0 10.0.0.5/24"}, "",
			"10.0.0.5"},
		"a second address in the subnet": {wide, "10.0.0.5", []string{"eth0 10.0.0.9/24",
			"eth0 10.0.0.5/24 secondary"}, "", "10.0.0.5"},
		"another board has the new one": {wide, "10.0.0.5", []string{"eth0 10.0.0.9/24"}, "10.0.0.9",
			"another online board already uses that address"},
		"another board has its own": {wide, "10.0.0.5", []string{"eth0 10.0.0.5/24",
			"wlan0 10.0.0.9/24"}, "10.0.0.5", "10.0.0.5"},
	} {
		t.Run(name, func(t *testing.T) {
			var held Choice
			if c.held != "" {
				held = at(c.selector, c.held)
			}
			var others []netip.Addr
			if c.others != "" {
				others = []netip.Addr{netip.MustParseAddr(c.others)}
			}
			got, err := c.selector.Pick(board(t, c.view...), held, others)
			if err != nil {
				if !strings.Contains(err.Error(), c.want) {
					t.Errorf("%q, want %q", err, c.want)
				}
			} else if got.Address.String() != c.want {
				t.Errorf("%v, want %q", got, c.want)
			}
		})
	}
}

// TestPick_AChangedProfileBarsNothing: who names another network or interface wants another address.
func TestPick_AChangedProfileBarsNothing(t *testing.T) {
	v := board(t, "eth0 10.0.0.100/32")
	before := Choice{Address: netip.MustParseAddr("10.0.0.5"), For: Selector{}.String()}
	got, err := Selector{Interface: "eth0"}.Pick(v, before, nil)
	if err != nil || got.Address.String() != "10.0.0.100" || got.Grade != Passing {
		t.Errorf("%v, %v", got, err)
	}
}

// TestPick_SaysWhatIsThereAndWhatWouldFit has all that an owner reads in idle/no-address.
func TestPick_SaysWhatIsThereAndWhatWouldFit(t *testing.T) {
	for name, c := range map[string]struct {
		selector  Selector
		view      []string
		why, help string
	}{
		"the interface was renamed": {Selector{Interface: "end0"}, []string{"eth0 10.0.0.5/24"},
			"end0, but there is no such interface (eth0 has 10.0.0.5/24)",
			"set `network.interface: eth0` in every board's profile. Or set `network.cidr: 10.0.0.0/24`, which " +
				"works whatever the interface is called"},
		"no default route": {Selector{}, []string{"eth0 10.0.0.5/24"},
			"no default route, and neither network.cidr nor network.interface is set (eth0 has 10.0.0.5/24)", "set `network.cidr: 10.0.0.0/24`"},
		"a CIDR in which nothing lies": {Selector{CIDR: netip.MustParsePrefix("10.9.0.0/16")},
			[]string{"eth0 10.0.0.5/24", "cni0 10.244.1.1/24"},
			"no usable address inside network.cidr 10.9.0.0/16 (eth0 has 10.0.0.5/24)",
			"set `network.cidr: 10.0.0.0/24`"},
		"no DHCP server": {Selector{}, []string{"eth0 169.254.3.4/16", "eth0 fe80::1/64"},
			"eth0 has only the self-assigned address 169.254.3.4, which usually means that no DHCP server responded",
			"check the DHCP server"},
		"IPv6 link-local only": {Selector{}, []string{"eth0 fe80::1/64"},
			"eth0 has only the IPv6 link-local address fe80::1", "check the network cable and the DHCP server"},
		"no cable": {Selector{}, []string{"no eth0", "no wlan0", "no br0"},
			"no link on eth0 and wlan0 and br0 (disabled, or no cable)", "check the network cable"},
		"another machine has it": {Selector{}, []string{"eth0 fd00::5/64 duplicate", "default eth0 1 v6"},
			"eth0 has fd00::5, but another machine on the network has it too",
			"give each machine a unique IP address"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := c.selector.Pick(board(t, c.view...), Choice{}, nil)
			var none *NoAddressError
			if !errors.As(err, &none) || !strings.Contains(none.Why, c.why) || !strings.Contains(none.Help.String(), c.help) {
				t.Errorf("%+v\nwant %q\nand  %q", err, c.why, c.help)
				if none != nil {
					t.Log(none.Help)
				}
			}
		})
	}
}

// TestWatchWaitsForItsAddress where another one is at hand: a router's advertisement comes before the lease, and a
// service address may float beside it.
func TestWatchWaitsForItsAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const four, six = "eth0 10.0.0.5/24", "eth0 fd00::5/64"
		const floats = "eth0 10.0.0.100/24" // some give a service address the prefix of the subnet
		both := []string{"default eth0 1", "default eth0 1 v6"}
		var view atomic.Pointer[Network]
		show := func(lines ...string) { v := board(t, append(lines, both...)...); view.Store(&v) }
		show(six)
		held := Choice{Address: netip.MustParseAddr("10.0.0.5")}
		w := newAddressWatch(Selector{}, held, func() (Network, error) { return *view.Load(), nil }, zerolog.Nop())
		next, end := w.begin(t)
		for _, step := range []struct {
			shown string
			wait  time.Duration
			want  string
		}{
			{six, 0, "the board lost its address 10.0.0.5, and will switch to fd00::5 unless the old address returns " +
				"shortly"},
			{four, time.Second, "10.0.0.5"},
			{six, time.Second,
				"the board lost its address 10.0.0.5, and will switch to fd00::5 unless the old address returns shortly"},
			{six, lostAddressWait - 2*time.Second, ""},
			{six, 2 * time.Second, "fd00::5"},
			{four, time.Second, "10.0.0.5"},
			{four + "," + floats, time.Second, ""},
			{floats, lostAddressWait - time.Second,
				"the board lost its address 10.0.0.5, and will switch to 10.0.0.100 unless " +
					"the old address returns shortly"},
			{floats + "," + four, time.Second, "10.0.0.5"},
			{floats, lostAddressWait + time.Second, "10.0.0.100"},
			{floats + "," + four, time.Second, "10.0.0.5"},
			{"eth0 10.0.0.9/24", time.Second, "10.0.0.9"},
		} {
			show(strings.Split(step.shown, ",")...)
			poke(w.wake)
			time.Sleep(step.wait)
			if got := next(); got != step.want {
				t.Errorf("%s after %v: %q, want %q", step.shown, step.wait, got, step.want)
			}
		}
		end()
	})
}

// TestWatchKeepsClearOfOtherBoards: an address is taken once the other board is not there any more, or once this one
// cannot know, because its own address has been gone for a while.
func TestWatchKeepsClearOfOtherBoards(t *testing.T) {
	for name, then := range map[string]func(*AddressWatch){
		"the other one went":    func(w *AddressWatch) { w.Others(nil); time.Sleep(time.Second) },
		"nothing more is heard": func(*AddressWatch) { time.Sleep(lostAddressWait) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				v := board(t, "eth0 10.0.0.9/24", "default eth0 1")
				w := newAddressWatch(Selector{}, Choice{Address: netip.MustParseAddr("10.0.0.5")},
					func() (Network, error) { return v, nil }, zerolog.Nop())
				w.Others([]netip.Addr{netip.MustParseAddr("10.0.0.9")})
				next, end := w.begin(t)
				defer end()
				time.Sleep(time.Second)
				if got := next(); !strings.Contains(got, "another online board") {
					t.Errorf("%q", got)
				}
				then(w)
				if got := next(); got != "10.0.0.9" {
					t.Errorf("%q", got)
				}
			})
		})
	}
}
