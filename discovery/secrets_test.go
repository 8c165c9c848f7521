package discovery

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// replaced are as many secrets as a beacon shows, as long as they are.
func replaced() (all [replacedShown]Replaced) {
	for i := range all {
		all[i] = Replaced{Secret: "0123abcd", RotationID: "00000001feedbeef", Next: strings.Repeat("x", 64), Gone: i == 1}
	}
	return all
}

func TestBeaconsTellOfReplacedSecrets(t *testing.T) {
	c := Config{Cluster: strings.Repeat("c", 63), Port: 7946, Address: netip.MustParseAddr("10.0.0.2"),
		Secrets:  Secrets{Used: Secret{Fingerprint: "0123456789abcdef"}, Replaced: replaced()},
		Metadata: Metadata{Board: boardID(2), Name: strings.Repeat("n", 63)}}
	r := responderFor(t, c)
	if text := r.answer(question(t, beaconName, dns.TypePTR), netip.MustParseAddr("10.0.0.9")); len(text) > 1200 {
		t.Fatalf("%d bytes do not fit into every packet", len(text))
	}
	got := readBeacons(answerOf(t, r), time.Unix(0, 0))
	if len(got) != 1 || got[0].Replaced != replaced() {
		t.Errorf("%+v", got)
	}
	c.Secrets.Replaced = [replacedShown]Replaced{}
	if err := r.show(c); err != nil {
		t.Fatal(err)
	}
	if got := readBeacons(answerOf(t, r), time.Unix(0, 0)); len(got) != 1 || got[0].Replaced != c.Secrets.Replaced {
		t.Errorf("shown after a change: %+v", got)
	}
}

// TestSecretsChangeWhileBoardsTalk changes the secret of three boards, one board after the other in each phase. No
// board is lost meanwhile.
func TestSecretsChangeWhileBoardsTalk(t *testing.T) {
	former, next := Secret{Key: testKey(7)}, Secret{Key: testKey(8)}
	a := config(t, 1)
	all := []*Gossip{start(t, a), start(t, config(t, 2, a.Address)), start(t, config(t, 3, a.Address))}
	whole := func() {
		t.Helper()
		for i, g := range all {
			others := slices.DeleteFunc([]int{1, 2, 3}, func(n int) bool { return n == i+1 })
			eventually(t, waitLimit, "all see each other", sees(g, others...))
		}
	}
	whole()
	since := peer(t, all[0], 2).Since
	for _, s := range []Secrets{{Used: former, Also: next}, {Used: next, Also: former}, {Used: next}} {
		for i, g := range all {
			if err := g.SetSecrets(s); err != nil {
				t.Fatal(err)
			}
			// A word from each to each other one, across all mixtures of two phases.
			for k, o := range all {
				if k == i {
					continue
				}
				if err := g.Send(boardID(k+1), []byte("hello")); err != nil {
					t.Error(err)
				}
				receive(t, o, func(m Message) bool { return m.From == boardID(i+1) })
				if err := o.Send(boardID(i+1), []byte("hello")); err != nil {
					t.Error(err)
				}
				receive(t, g, func(m Message) bool { return m.From == boardID(k+1) })
			}
		}
	}
	whole()
	if got := peer(t, all[0], 2).Since; got != since {
		t.Errorf("board 2 was gone for a moment: since %v, before %v", got, since)
	}
	if keys := all[0].ring.GetKeys(); len(keys) != 1 || !slices.Equal(keys[0], next.Key) {
		t.Errorf("%d keys are left", len(keys))
	}
	// Who was left behind goes on where the others are.
	late := config(t, 4, a.Address)
	g := start(t, late)
	eventually(t, waitLimit, "the others are heard of", func() bool { return len(g.Rejected()) > 0 })
	if err := g.SetSecrets(Secrets{Used: next}); err != nil {
		t.Fatal(err)
	}
	eventually(t, waitLimit, "the late board sees all", sees(g, 1, 2, 3))
}

// TestBoardsThatWereOffAreToldWithoutMulticast: a board cannot join others that have another secret by now. It asks
// them, and learns what replaced its own.
func TestBoardsThatWereOffAreToldWithoutMulticast(t *testing.T) {
	inNamespaces(t, 1, func(t *testing.T, _ int) {
		ip(t, "link", "add", "eth0", "type", "veth", "peer", "name", "eth1")
		ahead, behind := cabled(t, 1), config(t, 2, netip.MustParseAddr("10.6.0.1"))
		ahead.Secrets = Secrets{Used: Secret{Key: testKey(8), Fingerprint: "eight"}, Replaced: replaced()}
		ip(t, "addr", "add", "10.6.0.2/24", "dev", "eth0")
		behind.Address = netip.MustParseAddr("10.6.0.2")
		start(t, ahead)
		g := start(t, behind)
		eventually(t, waitLimit, "it is told", func() bool {
			return slices.ContainsFunc(g.Beacons(), func(s ReceivedBeacon) bool {
				return s.Address == ahead.Address && s.Fingerprint == "eight" && s.Replaced == replaced()
			})
		})
		for _, r := range g.Rejected() {
			if r.Why != AnotherSecret {
				t.Errorf("refused: %+v", r)
			}
		}
	})
}
