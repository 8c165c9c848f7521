package discovery

import (
	"net/netip"
	"testing"
)

func TestDetour(t *testing.T) {
	var v Network
	for i, link := range [][2]string{{"eth0", "10.0.0.5/24"}, {"wlan0", "10.0.0.6/24"}, {"tailscale0", "100.64.0.7/32"}} {
		v.Links = append(v.Links, Link{Index: i + 1, Name: link[0], Up: true})
		v.Addrs = append(v.Addrs, Addr{Link: i + 1, Prefix: netip.MustParsePrefix(link[1])})
	}
	for _, c := range []struct {
		to, through string
		want        bool
	}{
		{"10.0.0.9", "tailscale0", true},
		{"10.0.0.9", "eth0", false},
		{"10.0.0.9", "wlan0", false},      // a second link to the same network
		{"10.0.0.9", "", false},           // the route is not known
		{"10.0.0.6", "lo", false},         // this machine's own
		{"10.9.0.9", "tailscale0", false}, // another site
	} {
		hop := func(_, _ netip.Addr) Hop { return Hop{Interface: c.through} }
		if got := v.Detour(netip.MustParseAddr("10.0.0.5"), []netip.Addr{netip.MustParseAddr(c.to)}, hop); (got != nil) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
