package boards

import (
	"fmt"
	"net/netip"
	"strings"
)

// Firewall makes the board drop all that arrives on eth0, except what one of the rules of nft(8) accepts.
func (b *Board) Firewall(rules ...string) {
	b.lab.t.Helper()
	b.lab.nft(b.lab.namespace(b.Index), "table inet firewall {\nchain input {\n"+
		"type filter hook input priority 0; policy drop;\niif lo accept\n"+strings.Join(rules, "\n")+"\n}\n}\n")
}

// BehindNAT moves a board into a network of its own, 192.168.7.0/24. Packets that cross the router get its address as
// their source. With routed, others can open connections to the board's own address, as between the subnet routers of a
// VPN. Without it they cannot, as behind a home router. Heal ends the translation and leaves a plain router.
func (l *Lab) BehindNAT(b *Board, routed bool) {
	l.t.Helper()
	b.SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 168, 7, byte(10 + b.Index)}), 24))
	l.Route()
	inbound := "drop"
	if routed {
		inbound = "accept"
	}
	l.nft(l.hub(), fmt.Sprintf(`table ip router {
	chain out {
		type nat hook postrouting priority srcnat;
		ip saddr 192.168.7.0/24 ip daddr != 192.168.7.0/24 snat to %s
		ip saddr 10.77.0.0/16 ip daddr 192.168.7.0/24 snat to 192.168.7.1
	}
	chain in {
		type filter hook prerouting priority raw;
		ip saddr != 192.168.7.0/24 ip daddr 192.168.7.0/24 %s
	}
}
`, gateway, inbound))
}

func (l *Lab) nft(namespace, rules string) {
	l.t.Helper()
	if _, err := command(rules, "ip", "netns", "exec", namespace, "nft", "-f", "-"); err != nil {
		l.t.Fatal(err)
	}
}

// FilterOutput applies rules of nft(8) to what the board sends, in place of those of an earlier call.
func (b *Board) FilterOutput(rules ...string) {
	b.lab.t.Helper()
	b.lab.nft(b.lab.namespace(b.Index), "table ip outgoing\nflush table ip outgoing\ntable ip outgoing {\nchain output {\n"+
		"type filter hook output priority 0; policy accept;\n"+strings.Join(rules, "\n")+"\n}\n}\n")
}
