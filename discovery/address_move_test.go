package discovery

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// scene is a board's surroundings from some moment on. The other boards are 10.0.0.1 and 10.0.0.2, here "1" and "2".
type scene struct {
	view   []string
	living string            // the boards that gossip shows
	nearby string            // the boards that beacons show
	answer map[string]string // the boards that answer, by the address that asks
	heard  map[string]string // the boards whose beacons a search hears, by the address that searches
	seeds  string
	boot   bool          // the agent starts anew, with what it has stored
	lasts  time.Duration // 0: two seconds
	want   string        // the address at the end; "": none
	says   string        // a part of the warning; "": there is none
}

func others(digits string) (at []netip.Addr) {
	for _, d := range digits {
		at = append(at, netip.MustParseAddr("10.0.0."+string(d)))
	}
	return at
}

func TestWatchMovesOnEvidence(t *testing.T) {
	const lan, tunnel, radio, six, long = "10.0.0.5", "10.8.0.2", "10.1.0.5", "fd00::5", 2 * time.Minute
	// The bridge stands for a VPN.
	cable, vpn := []string{"eth0 10.0.0.5/24", "default eth0 oo"}, []string{"br0 10.8.0.2/24", "default br0 o"}
	wifi, unplugged := []string{"wlan0 10.1.0.5/24", "default wlan0 ooo"}, []string{"no eth0"}
	ipv6, lease := []string{"eth0 fd00::5/64", "default eth0 o v6"}, []string{"eth0 10.2.0.5/24", "default eth0 oo"}
	with := slices.Concat[[]string]
	all := func(from ...string) map[string]string {
		m := map[string]string{}
		for _, a := range from {
			m[a] = "12"
		}
		return m
	}
	atHome := scene{view: cable, living: "12", answer: all(lan), want: lan}
	inTunnel := scene{view: vpn, boot: true, lasts: long, want: tunnel, says: "lost its address 10.0.0.5 (eth0 is " +
		"up, so its DHCP lease"}
	onWiFi := scene{view: with(unplugged, wifi), living: "12", answer: all(radio), want: radio}
	three, one := Fleet{Boards: 3, Joined: true}, Fleet{Boards: 1}
	// A head board has its default route on Wi-Fi, and the other boards on its cable.
	head, blank := with(cable[:1], wifi), Fleet{Boards: 3}
	onItsSwitch := scene{view: head, heard: all(lan), answer: all(lan, radio), lasts: long, want: lan}
	searching := scene{view: head, lasts: long, want: radio}
	for name, test := range map[string]struct {
		fleet  Fleet
		known  string
		scenes []scene
	}{
		"a VPN, and then a power cut": {three, "12", []scene{atHome,
			{view: with(cable, vpn), living: "12", answer: all(lan), lasts: long, want: lan},
			{view: with(cable, vpn), boot: true, lasts: long, want: lan}}},
		"the known peers cannot be read": {three, "", []scene{{view: cable, want: lan},
			{view: with(cable, vpn), boot: true, want: lan}}},
		"a VPN that reaches all": {three, "12", []scene{atHome,
			{view: with(cable, vpn), living: "12", answer: all(lan, tunnel), want: tunnel}}},
		"a VPN that reaches one": {three, "12", []scene{atHome,
			{view: with(cable, vpn), living: "12", answer: map[string]string{lan: "12", tunnel: "1"}, want: lan},
			{view: with(cable, vpn), living: "1", answer: map[string]string{lan: "1", tunnel: "1"}, want: lan},
			{view: with(cable, vpn), boot: true, answer: map[string]string{lan: "1", tunnel: "1"}, want: lan}}},
		"only the better address reaches anybody": {three, "12", []scene{{view: wifi, want: radio},
			{view: with(cable, wifi), answer: map[string]string{lan: "1"}, want: lan}}},
		"the lease comes soon after the VPN": {three, "12", []scene{atHome,
			{view: vpn, boot: true, lasts: lostAddressWait - time.Second},
			{view: with(cable, vpn), want: lan}}},
		"the lease comes late, after another boot": {three, "12", []scene{atHome, inTunnel, inTunnel,
			{view: with(cable, vpn), lasts: long, want: lan}}},
		"the VPN has replaced the default route": {three, "12", []scene{atHome, inTunnel,
			{view: with(cable[:1], vpn), want: lan}}},
		"another lease comes late": {three, "12", []scene{atHome, inTunnel,
			{view: with(lease, vpn), want: "10.2.0.5", says: "lost its address 10.0.0.5"},
			{view: with(lease, vpn), living: "12", answer: all("10.2.0.5"), want: "10.2.0.5"}}},
		"all get other leases beside a VPN": {three, "12", []scene{atHome,
			{view: with(lease, vpn), living: "12", want: "10.2.0.5"},
			{view: with(lease, vpn), lasts: long, want: "10.2.0.5", says: "eth0 now has a different address"}}},
		"Wi-Fi rather than the VPN, and back": {three, "12", []scene{atHome,
			{view: with(unplugged, wifi, vpn), living: "12", answer: all(radio), want: radio},
			{view: with(cable, wifi, vpn), living: "12", answer: all(radio, lan), want: lan}}},
		"the cable leads nowhere at first": {three, "12", []scene{atHome, onWiFi,
			{view: with(cable, wifi), living: "12", answer: all(radio), lasts: long, want: radio},
			{view: with(cable, wifi), boot: true, lasts: long, want: radio}}},
		"back to the cable while a board is off": {three, "12", []scene{atHome, onWiFi,
			{view: with(cable, wifi), boot: true, living: "1", answer: map[string]string{radio: "1", lan: "1"}, want: lan}}},
		"back to the cable while a living board answers no question": {three, "12", []scene{atHome, onWiFi,
			{view: with(cable, wifi), living: "12", answer: map[string]string{radio: "12", lan: "2"}, want: radio},
			{view: with(cable, wifi), living: "12", answer: map[string]string{radio: "2", lan: "2"}, want: lan},
			{view: with(cable, vpn), living: "12", answer: map[string]string{lan: "2", tunnel: "2"}, want: lan}}},
		"out of the tunnel once Wi-Fi reaches a board": {three, "12", []scene{atHome,
			{view: with(unplugged, wifi, vpn), lasts: long, want: tunnel, says: "eth0 is down or has no cable"},
			{view: with(unplugged, wifi, vpn), answer: map[string]string{radio: "2"}, want: radio}}},
		"IPv6 reaches nobody": {three, "12", []scene{atHome,
			{view: ipv6, lasts: long, want: six, says: "cannot reach any other board from fd00::5 on eth0"},
			{view: with(cable, ipv6), want: lan}}},
		"the others have left IPv6 meanwhile": {three, "12", []scene{{view: ipv6, want: six},
			{view: with(cable, ipv6), answer: map[string]string{lan: "34"}, lasts: long, want: six},
			{view: with(cable, ipv6), nearby: "34", lasts: long, want: six},
			{view: with(cable, ipv6), nearby: "34", answer: map[string]string{six: "1", lan: "34"}, want: six},
			{view: with(cable, ipv6), nearby: "34", answer: map[string]string{lan: "34"}, want: lan}}},
		"a board that still looks for its fleet": {Fleet{Boards: 3}, "", []scene{{view: wifi, want: radio},
			{view: with(cable, wifi), want: lan}}},
		"a head board finds its fleet, and stays although it is their router": {blank, "", []scene{searching, onItsSwitch,
			{view: head, lasts: long, want: lan},
			{view: head, living: "12", answer: all(lan, radio), lasts: long, want: lan}}},
		"a head board whose switch starts late, and then gives it another lease": {three, "12", []scene{atHome,
			{view: with(unplugged, wifi), boot: true, lasts: long, want: radio, says: "eth0 is down"},
			{view: head, living: "12", answer: all(lan, radio), lasts: long, want: lan},
			{view: with([]string{"eth0 10.0.0.6/24"}, wifi), living: "12", answer: all(radio), want: "10.0.0.6"}}},
		"a head board without Wi-Fi": {blank, "", []scene{{view: cable[:1], lasts: long},
			{view: cable[:1], heard: all(lan), answer: all(lan), want: lan}, onItsSwitch}},
		"a head board with seeds": {blank, "", []scene{
			{view: head, seeds: "1", answer: all(lan, radio), lasts: long, want: radio},
			{view: head, seeds: "1", answer: all(lan), want: lan}}},
		"a head board that is the only seed":   {blank, "", []scene{searching, {view: head, seeds: "5", lasts: long, want: lan}}},
		"beacons of boards that do not answer": {blank, "", []scene{{view: head, heard: all(lan), lasts: long, want: radio}}},
		"a head board that its fleet knows on Wi-Fi": {three, "12", []scene{
			{view: head, living: "12", heard: all(lan), answer: all(lan, radio), lasts: long, want: radio},
			{view: cable[:1], living: "12", answer: all(lan), want: lan}}},
		"a service address does not replace the lease and its route": {three, "12", []scene{
			{view: with(cable, []string{"eth0 10.0.0.9/24"}), living: "12", answer: all(lan), want: lan},
			{view: []string{"eth0 10.0.0.9/24"}, answer: all("10.0.0.9"), lasts: long}}},
		"Wi-Fi on the cable's network is not searched": {blank, "", []scene{
			{view: with(cable, []string{"wlan0 10.0.0.6/24"}), heard: all("10.0.0.6"), answer: all("10.0.0.6"), lasts: long, want: lan}}},
		"a fleet of one": {one, "", []scene{{view: cable, want: lan},
			{view: with(cable, vpn), lasts: long, want: lan},
			{view: with(unplugged, wifi), lasts: long, want: radio},
			{view: with(cable, wifi), boot: true, want: lan},
			{view: vpn, boot: true, lasts: long, want: tunnel},
			{view: with(cable, vpn), lasts: long, want: lan}}},
		"a fleet of one whose lease follows IPv6": {one, "", []scene{{view: ipv6, want: six},
			{view: with(cable, ipv6), want: lan}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var w *AddressWatch
				var stored Choice
				for i, s := range test.scenes {
					if w == nil || s.boot {
						w = newAddressWatch(Selector{}, stored, nil, zerolog.Nop())
						w.fleet, w.known = test.fleet, func() []netip.Addr { return others(test.known) }
					}
					w.read = func() (Network, error) { return board(t, s.view...), nil }
					w.ask = func(from netip.Addr, at []netip.Addr) []netip.Addr {
						return slices.DeleteFunc(others(s.answer[from.String()]), func(a netip.Addr) bool {
							return !slices.Contains(at, a)
						})
					}
					w.browse = func(from netip.Addr) []netip.Addr { return others(s.heard[from.String()]) }
					w.seeds = func() []netip.Addr { return others(s.seeds) }
					w.Others(others(s.living))
					w.Nearby(others(s.nearby))
					w.retry = 0
					moves := 0
					for end := time.Now().Add(max(s.lasts, 2*time.Second)); time.Now().Before(end); {
						again := w.look()
						if w.current.Address != stored.Address {
							moves++
						}
						stored = w.current
						time.Sleep(min(again, time.Until(end)))
					}
					got, says := w.last.Choice.Address.String(), ""
					if w.last.None != nil {
						got = ""
					}
					if w.last.Astray != nil {
						says = w.last.Astray.Why
					}
					if got != s.want || moves > 1 || !strings.Contains(says, s.says) || s.says == "" && says != "" {
						t.Fatalf("scene %d: at %q after %d moves, says %q; want %q and %q", i, got, moves, says, s.want, s.says)
					}
				}
			})
		})
	}
}

func TestWatchSearchesOnlyWithoutASelector(t *testing.T) {
	for selector, want := range map[Selector]string{
		{}:                   "10.0.0.5",
		{Interface: "wlan0"}: "10.1.0.5",
		{CIDR: netip.MustParsePrefix("10.1.0.0/24")}: "10.1.0.5",
	} {
		w := newAddressWatch(selector, Choice{}, func() (Network, error) {
			return board(t, "eth0 10.0.0.5/24", "wlan0 10.1.0.5/24", "default wlan0 o"), nil
		}, zerolog.Nop())
		nobody := func() []netip.Addr { return nil }
		w.fleet, w.known, w.seeds = Fleet{Boards: 3}, nobody, nobody
		w.browse = func(netip.Addr) []netip.Addr { return others("12") }
		w.ask = func(_ netip.Addr, at []netip.Addr) []netip.Addr { return at }
		w.look() // the first look never searches
		if w.look(); w.current.Address.String() != want {
			t.Errorf("%q: the board is at %s, want %s", selector, w.current.Address, want)
		}
	}
}

// A stored board.json may have the record of a loss that refers to another address.
func TestWatchIgnoresAStaleLoss(t *testing.T) {
	v := board(t, "eth0 10.0.0.5/24", "default eth0 o", "wlan0 10.1.0.5/24", "default wlan0 oo")
	held := Choice{Address: netip.MustParseAddr("10.0.0.5"), Lost: Loss{Address: netip.MustParseAddr("10.1.0.5"),
		Link: "wlan0", Instead: netip.MustParseAddr("10.8.0.2"), Alone: true}}
	w := newAddressWatch(Selector{}, held, func() (Network, error) { return v, nil }, zerolog.Nop())
	w.fleet = Fleet{Boards: 3, Joined: true}
	if w.look(); w.current.Address != held.Address || w.current.Lost != (Loss{}) {
		t.Errorf("%+v", w.current)
	}
}
