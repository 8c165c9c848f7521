package discovery

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/miekg/dns"
)

// FuzzBeacon looks for mDNS messages that panic, or that show a board which cannot be one.
func FuzzBeacon(f *testing.F) {
	c := Config{Cluster: "lab", Secrets: Secrets{Used: Secret{Fingerprint: "abcd"}, Replaced: replaced()}, Port: 7946,
		Address: netip.MustParseAddr("10.0.0.2"), Metadata: Metadata{Board: boardID(2), Name: "pi"}}
	r, err := newResponder(c, func() ([]net.Addr, error) { return nil, nil })
	if err != nil {
		f.Fatal(err)
	}
	ask, err := new(dns.Msg).SetQuestion(beaconName, dns.TypePTR).Pack()
	if err != nil {
		f.Fatal(err)
	}
	onLink := netip.MustParseAddr("fe80::9")
	f.Add(ask)
	f.Add(r.answer(ask, onLink))
	f.Fuzz(func(t *testing.T, data []byte) {
		if answer := r.answer(data, onLink); len(answer) > 512 {
			t.Fatalf("%q is answered with %d bytes", data, len(answer))
		}
		m := new(dns.Msg)
		if m.Unpack(data) != nil {
			return
		}
		for _, b := range readBeacons(m, time.Unix(0, 0)) {
			raw := func(r rune) bool { return !unicode.IsPrint(r) }
			if !isBoardID(b.Board) || !plausible(b.Address) || b.port < 1 || b.port > 65535 ||
				strings.ContainsFunc(b.Name+b.Cluster+b.Fingerprint, raw) {
				t.Fatalf("%q shows %+v", data, b)
			}
		}
	})
}
