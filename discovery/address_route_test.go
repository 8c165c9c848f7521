package discovery

import (
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
)

// TestPick_FollowsTheBestRoute: each board has several addresses that would all work.
func TestPick_FollowsTheBestRoute(t *testing.T) {
	const eth, wlan = 2, 3
	route := func(link, metric int, gateway, source string) Route {
		r := Route{Link: link, Metric: metric, Gateway: netip.MustParseAddr(gateway)}
		r.Source, _ = netip.ParseAddr(source)
		r.V6 = r.Gateway.Is6()
		return r
	}
	withLease := []string{"eth0 10.0.0.5/24", "eth0 10.0.0.77/24 secondary expires"}
	static, dhcpcd := route(eth, 0, "10.0.0.1", ""), route(eth, 1002, "10.0.0.1", "10.0.0.77")
	twoSubnets := []string{"eth0 10.0.0.77/24 expires", "eth0 192.168.1.5/24"}
	for name, c := range map[string]struct {
		addrs      []string
		defaults   []Route
		held, want string
	}{
		"a lease with a worse route":      {withLease, []Route{static, dhcpcd}, "", "10.0.0.5"},
		"it comes to a running board":     {withLease, []Route{static, dhcpcd}, "10.0.0.5", "10.0.0.5"},
		"a board that runs at the lease":  {withLease, []Route{static, dhcpcd}, "10.0.0.77", "10.0.0.77"},
		"a lease with the only route":     {withLease, []Route{dhcpcd}, "", "10.0.0.77"},
		"that comes to a running board":   {withLease, []Route{dhcpcd}, "10.0.0.5", "10.0.0.5"},
		"both routes name their source":   {withLease, []Route{route(eth, 100, "10.0.0.1", "10.0.0.77"), route(eth, 200, "10.0.0.1", "10.0.0.5")}, "", "10.0.0.77"},
		"the best route's source is gone": {withLease, []Route{route(eth, 0, "10.0.0.1", "10.0.0.9"), dhcpcd}, "", "10.0.0.5"},
		"the owner names a static source": {withLease, []Route{route(eth, 0, "10.0.0.1", "10.0.0.5"), dhcpcd}, "10.0.0.77", "10.0.0.5"},
		"a second DHCP client": {[]string{"eth0 10.0.0.5/24 expires", "eth0 10.0.0.77/24 secondary expires"},
			[]Route{route(eth, 100, "10.0.0.1", "10.0.0.77"), route(eth, 1002, "10.0.0.1", "10.0.0.5")}, "10.0.0.5", "10.0.0.5"},
		"the gateway is in the later subnet": {twoSubnets, []Route{route(eth, 0, "192.168.1.1", ""), dhcpcd}, "", "192.168.1.5"},
		"a board that runs in the other one": {twoSubnets, []Route{route(eth, 0, "192.168.1.1", "")}, "10.0.0.77", "10.0.0.77"},
		"Wi-Fi with the same metric": {[]string{"wlan0 10.2.0.7/24 expires", "eth0 10.0.0.5/24"},
			[]Route{static, route(wlan, 0, "10.2.0.1", "10.2.0.7")}, "", "10.0.0.5"},
		"a static one with the same metric": {[]string{"wlan0 10.2.0.7/24", "eth0 10.0.0.5/24"},
			[]Route{static, route(wlan, 0, "10.2.0.1", "10.2.0.7")}, "10.0.0.5", "10.0.0.5"},
		"IPv6, a worse route names a lease": {[]string{"eth0 fd00::77/128 expires", "eth0 fd00::5/64"},
			[]Route{route(eth, 100, "fe80::1", ""), route(eth, 1024, "fe80::1", "fd00::77")}, "fd00::5", "fd00::5"},
		"IPv6, the best route names one": {[]string{"eth0 fd00::77/64", "eth0 fd00::5/64"},
			[]Route{route(eth, 0, "10.0.0.1", ""), route(eth, 0, "fe80::1", "fd00::77")}, "", "fd00::77"},
	} {
		t.Run(name, func(t *testing.T) {
			v := board(t, c.addrs...)
			v.Defaults = c.defaults
			for _, s := range []Selector{{}, {Interface: "eth0"}} {
				held := Choice{For: s.String()}
				held.Address, _ = netip.ParseAddr(c.held)
				if got, err := s.Pick(v, held, nil); err != nil || got.Address.String() != c.want {
					t.Errorf("selector %q: got %v, %v; want %s", s, got.Address, err, c.want)
				}
			}
		})
	}
}

// TestPick_AgreesWithTheKernel adds addresses and routes as the DHCP clients do, and asks the kernel for its source.
func TestPick_AgreesWithTheKernel(t *testing.T) {
	const (
		static = "addr add 10.0.0.5/24 dev eth0;"
		lease  = "addr add 10.0.0.77/24 dev eth0 valid_lft 3600 preferred_lft 3150 noprefixroute;" +
			"route add 10.0.0.0/24 dev eth0 proto dhcp src 10.0.0.77 metric 1002;"
		dhcpcd  = lease + "route add default via 10.0.0.1 proto dhcp src 10.0.0.77 metric 1002;"
		manager = lease + "route add default via 10.0.0.1 proto dhcp src 10.0.0.77 metric 100;"
		gateway = "route add default via 10.0.0.1 dev eth0 onlink;"
		far, v6 = "192.0.2.1", "2001:db8::1"
	)
	inNamespaces(t, 1, func(t *testing.T, _ int) {
		for _, c := range []struct{ name, commands, to, want string }{
			{"ifupdown, then dhcpcd", static + gateway + dhcpcd, far, "10.0.0.5"},
			{"dhcpcd, then ifupdown", dhcpcd + static + gateway, far, "10.0.0.77"},
			{"dhcpcd, then another subnet", dhcpcd + "addr add 10.1.0.5/24 dev eth0; route add default via 10.1.0.1", far, "10.1.0.5"},
			{"NetworkManager with an added address", static + manager, far, "10.0.0.77"},
			{"NetworkManager beside a static gateway", static + gateway + manager, far, "10.0.0.5"},
			{"a static NetworkManager, and dhcpcd", static + "route add default via 10.0.0.1 proto static metric 100;" + dhcpcd, far, "10.0.0.5"},
			{"two routes with one metric", static + lease + gateway + "route append default via 10.0.0.1 src 10.0.0.77", far, "10.0.0.5"},
			{"IPv6 with two sources", "addr add fd00::5/64 dev eth0 nodad; addr add fd00::77/64 dev eth0 nodad;" +
				"-6 route add default via fe80::1 dev eth0 src fd00::5 metric 1024;" +
				"-6 route add default via fe80::2 dev eth0 src fd00::77 metric 100", v6, "fd00::77"},
		} {
			commands := "link add eth0 type veth peer name switch0; link set switch0 up; link set eth0 up;" + c.commands
			for command := range strings.SplitSeq(strings.TrimSuffix(commands, ";"), ";") {
				ip(t, strings.Fields(command)...)
			}
			if kernel, err := exec.Command("ip", "route", "get", c.to).CombinedOutput(); !strings.Contains(string(kernel), fmt.Sprintf(" src %s ", c.want)) {
				t.Errorf("%s: the kernel does not use %s: %s, %v", c.name, c.want, kernel, err)
			}
			var got Choice
			eventually(t, waitLimit, "the link is up", func() bool {
				v, err := ReadNetwork()
				if err == nil {
					got, err = Selector{}.Pick(v, Choice{}, nil)
				}
				return err == nil
			})
			if got.Address.String() != c.want {
				t.Errorf("%s: got %v, want %s", c.name, got.Address, c.want)
			}
			ip(t, "link", "del", "eth0")
		}
	})
}
