package discovery

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"
)

// answer is what the responder says to a question from its link.
func answer(t *testing.T, c Config) *dns.Msg {
	t.Helper()
	return answerOf(t, responderFor(t, c))
}

func answerOf(t *testing.T, r *responder) *dns.Msg {
	t.Helper()
	m := new(dns.Msg)
	if err := m.Unpack(r.answer(question(t, beaconName, dns.TypePTR), netip.MustParseAddr("10.0.0.9"))); err != nil {
		t.Fatal(err)
	}
	return m
}

func responderFor(t *testing.T, c Config) *responder {
	t.Helper()
	r, err := newResponder(c, func() ([]net.Addr, error) {
		return []net.Addr{&net.IPNet{IP: net.IPv4(10, 0, 0, 2), Mask: net.CIDRMask(24, 32)},
			&net.IPNet{IP: net.ParseIP("2001:db8:1::2"), Mask: net.CIDRMask(128, 128)}}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func question(t *testing.T, name string, kind uint16) []byte {
	t.Helper()
	b, err := new(dns.Msg).SetQuestion(name, kind).Pack()
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestOnlyTheLinkIsAnswered: an answer is longer than its question, so anybody who could ask under a false address
// could flood others with the answers.
func TestOnlyTheLinkIsAnswered(t *testing.T) {
	r := responderFor(t, Config{Port: 7946,
		Address:  netip.MustParseAddr("10.0.0.2"),
		Metadata: Metadata{Board: boardID(2), Name: "pi"}})
	ours := question(t, beaconName, dns.TypePTR)
	twice, err := (&dns.Msg{Question: slices.Repeat([]dns.Question{{Name: beaconName, Qtype: dns.TypePTR,
		Qclass: dns.ClassINET}}, 50)}).Pack()
	if err != nil {
		t.Fatal(err)
	}
	long, err := directQuestion("lab")
	if err != nil {
		t.Fatal(err)
	}
	if long = directIn(long, "lab"); long == nil || directIn(long, "lab") != nil {
		t.Fatal("only a question behind the name of the cluster counts")
	}
	for name, c := range map[string]struct {
		question []byte
		from     string
		answered bool
	}{
		"from the link":              {ours, "10.0.0.9", true},
		"from a link-local address":  {ours, "169.254.1.1", true},
		"by IPv6 from the link":      {ours, "fe80::9%eth0", true},
		"from a DHCPv6 neighbour":    {ours, "2001:db8:1::9", true},
		"from the next IPv6 subnet":  {ours, "2001:db8:1:1::9", false},
		"mapped":                     {ours, "::ffff:10.0.0.9", true},
		"from another subnet":        {ours, "10.0.1.9", false},
		"from the internet":          {ours, "203.0.113.9", false},
		"longer than its answer":     {long, "203.0.113.9", true},
		"by IPv6 from the internet":  {ours, "2001:db8::9", false},
		"for another service":        {question(t, "_http._tcp.local.", dns.TypePTR), "10.0.0.9", false},
		"the answer of another one":  {r.answer(ours, netip.MustParseAddr("10.0.0.9")), "10.0.0.9", false},
		"no message":                 {[]byte("hello"), "10.0.0.9", false},
		"the same question 50 times": {twice, "10.0.0.9", true},
	} {
		got := r.answer(c.question, netip.MustParseAddr(c.from))
		if (got != nil) != c.answered || len(got) > 512 {
			t.Errorf("%s: %d bytes", name, len(got))
		}
	}
}

func TestReadBeacons(t *testing.T) {
	now := time.Unix(1000, 0)
	shown := func(change func(*Config)) *dns.Msg {
		c := Config{
			Cluster: "lab", Secrets: Secrets{Used: Secret{Fingerprint: "abcd"}}, Port: 7946,
			Address:  netip.MustParseAddr("10.0.0.2"),
			Metadata: Metadata{Board: boardID(2), Name: "pi"},
		}
		change(&c)
		return answer(t, c)
	}
	got := readBeacons(shown(func(*Config) {}), now)
	want := ReceivedBeacon{Cluster: "lab", Fingerprint: "abcd", Board: boardID(2), Name: "pi",
		Address: netip.MustParseAddr("10.0.0.2"), Seen: now}
	if len(got) != 1 || got[0].ReceivedBeacon != want || got[0].port != 7946 {
		t.Errorf("got %+v", got)
	}
	got = readBeacons(shown(func(c *Config) {
		c.Address = netip.MustParseAddr("2001:db8::2")
		c.Metadata.Name = "\x1b[31mred" + strings.Repeat("x", 100)
	}), now)
	if len(got) != 1 || got[0].Address.String() != "2001:db8::2" || strings.ContainsRune(got[0].Name, '\x1b') ||
		len(got[0].Name) > maxBeaconField {
		t.Errorf("IPv6: %+v", got)
	}
	for name, m := range map[string]*dns.Msg{
		"no board":   shown(func(c *Config) { c.Metadata.Board = "printer" }),
		"port":       shown(func(c *Config) { c.Port = 65536 }),
		"loopback":   shown(func(c *Config) { c.Address = netip.MustParseAddr("127.0.0.1") }),
		"link-local": shown(func(c *Config) { c.Address = netip.MustParseAddr("fe80::1") }),
		"nothing":    new(dns.Msg),
	} {
		if got := readBeacons(m, now); len(got) != 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
	for name, spoil := range map[string]func(*dns.Msg){
		"another service": func(m *dns.Msg) {
			for _, rr := range m.Answer {
				rr.Header().Name = strings.Replace(rr.Header().Name, "_muster", "_http", 1)
			}
		},
		"newer format": func(m *dns.Msg) {
			for _, rr := range m.Answer {
				if x, ok := rr.(*dns.TXT); ok {
					x.Txt[0] = "v=2"
				}
			}
		},
		"no text":    func(m *dns.Msg) { m.Answer = slices.DeleteFunc(m.Answer, isType[*dns.TXT]) },
		"no service": func(m *dns.Msg) { m.Answer = slices.DeleteFunc(m.Answer, isType[*dns.SRV]) },
		"no address": func(m *dns.Msg) { m.Answer = slices.DeleteFunc(m.Answer, isType[*dns.A]) },
	} {
		m := shown(func(*Config) {})
		spoil(m)
		if got := readBeacons(m, now); len(got) != 0 {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func isType[T dns.RR](rr dns.RR) bool { _, ok := rr.(T); return ok }

func TestBeacons(t *testing.T) {
	b, err := newBeacons(Config{
		Cluster: "lab", Secrets: Secrets{Used: Secret{Fingerprint: "abcd"}},
		Address: netip.MustParseAddr("10.0.0.1"), Port: 7946, Metadata: Metadata{Board: boardID(1)},
	})
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(1000, 0)
	b.now = func() time.Time { return now }
	var found []string
	changes := 0
	b.found = func(a netip.AddrPort) { found = append(found, a.String()) }
	b.changed = func() { changes++ }
	see := func(board int, cluster, print, address string) {
		b.note(ReceivedBeacon{Cluster: cluster, Fingerprint: print, Board: boardID(board),
			Address: netip.MustParseAddr(address), Seen: now}, 7946)
	}
	see(1, "lab", "abcd", "10.0.0.1") // ourselves
	see(2, "lab", "abcd", "10.0.0.2")
	see(2, "lab", "abcd", "10.0.0.2")
	see(3, "lab", "ffff", "10.0.0.3")
	see(4, "home", "abcd", "10.0.0.4")
	if fmt.Sprint(found) != "[10.0.0.2:7946 10.0.0.2:7946]" || changes != 3 || len(b.list()) != 3 {
		t.Errorf("found %v, %d changes, list %+v", found, changes, b.list())
	}
	now = now.Add(beaconLifetime)
	see(2, "lab", "abcd", "10.0.0.2")
	now = now.Add(time.Second)
	if l := b.list(); len(l) != 1 || l[0].Board != boardID(2) {
		t.Errorf("after two minutes: %+v", l)
	}
	for i := range 2 * maxBeacons {
		see(100+i, "lab", "ffff", "10.0.0.9")
	}
	if n := len(b.list()); n != maxBeacons {
		t.Errorf("%d beacons kept", n)
	}
}

// TestEndOfTheFirstQuestionIsNews: a board that may found a cluster then does not wait for its next look.
func TestEndOfTheFirstQuestionIsNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &Gossip{changed: make(chan struct{}, 1)}
		g.beacons = &beacons{now: time.Now, changed: g.signal}
		if g.beacons.asking(); !g.Looks() {
			t.Error("no time is left for answers")
		}
		if <-g.changed; g.Looks() {
			t.Error("the news came before the time was over")
		}
	})
}

// TestBeaconsOfAGivenUpSecretAreForgotten: the boards that showed them would pass for strangers for minutes.
func TestBeaconsOfAGivenUpSecretAreForgotten(t *testing.T) {
	c := config(t, 1)
	former, next := Secret{Key: testKey(7), Fingerprint: "aaaa"}, Secret{Key: testKey(8), Fingerprint: "bbbb"}
	c.Secrets = Secrets{Used: next, Also: former}
	g := start(t, c)
	for i, fingerprint := range []string{"aaaa", "bbbb", "cccc"} {
		g.beacons.keep(ReceivedBeacon{Cluster: "lab", Board: boardID(2 + i), Fingerprint: fingerprint, Seen: time.Now()})
	}
	if err := g.SetSecrets(Secrets{Used: next}); err != nil {
		t.Fatal(err)
	}
	if left := g.Beacons(); len(left) != 2 || left[0].Fingerprint != "bbbb" || left[1].Fingerprint != "cccc" {
		t.Errorf("left are %+v", left)
	}
}

// cabled is one of two boards on one cable.
func cabled(t *testing.T, board int) Config {
	t.Helper()
	address := netip.AddrFrom4([4]byte{10, 6, 0, byte(board)})
	ip(t, "link", "set", "lo", "up")
	ip(t, "addr", "add", address.String()+"/24", "dev", "eth0")
	ip(t, "link", "set", "eth0", "up")
	c := config(t, board)
	c.Address, c.Secrets.Used.Fingerprint, c.Expected = address, "abcd", 2
	return c
}

// Two boards on one cable without a router, a seed or a name service.
func TestBoardsMeetByBeacon(t *testing.T) {
	inNamespaces(t, 2, func(t *testing.T, board int) {
		c := cabled(t, board)
		c.MDNS = true
		begun := time.Now()
		g := start(t, c)
		other := 3 - board
		meets(t, g, other)
		t.Logf("met after %v", time.Since(begun))
		// Nobody's word is needed for this: a beacon with another secret is shown, not joined.
		eventually(t, waitLimit, "the other beacon is seen", func() bool {
			return slices.ContainsFunc(g.Beacons(), func(s ReceivedBeacon) bool { return s.Board == boardID(other) }) ||
				len(g.Peers()) == 1
		})
	})
}
