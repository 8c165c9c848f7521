package blame

import (
	"strings"
	"testing"
)

// From a to b, "a>b" passes, "a?b" is unknown, "a|b" fails, and "a~b" fails on a round trip.
func TestLocate(t *testing.T) {
	results := map[byte]Result{'>': Open, '?': Unknown, '|': Blocked, '~': Blocked}
	for _, tt := range []struct {
		name        string
		kind        Traffic
		links, want string
	}{
		{"nothing fails", PeerTCP, "a>b a?c b?c", ""},
		{"one link", PeerTCP, "a|b", "a|b"},
		{"two boards", PeerTCP, "a|b b|a", "a|b b|a"},
		{"nobody reaches it", PeerTCP, "a|c b|c c>a", "in:c"},
		{"somebody reaches it", PeerTCP, "a|c b|c d>c", "a|c b|c"},
		{"it reaches nobody", PeerTCP, "a|b a|c b>a", "out:a"},
		{"it reaches somebody", PeerTCP, "a|b a|c a>d", "a|b a|c"},
		{"a tie", PeerTCP, "a|b a|c b|a b|c c|a c|b", "in:b in:c in:a"},
		{"the most links first", PeerTCP, "a|b a|c a|d c|b", "out:a c|b"},
		{"both sides", PeerTCP, "a|c b|c c|a c|b", "in:c out:c"},
		{"an MTU", LargePackets, "a|c b|c c|a c|b", "in:c"},
		{"round trips", GossipUDP, "a~c b~c c~a c~b", "in:c"},
		{"most fail", GossipUDP, "a~b a~c a?d", "out:a"},
		{"half fail", GossipUDP, "a~b a~c a?d a?e", "a|b a|c"},
	} {
		var links []Link[string]
		for l := range strings.FieldsSeq(tt.links) {
			links = append(links, Link[string]{From: l[:1], To: l[2:], Kind: tt.kind, Result: results[l[1]],
				RoundTrip: l[1] == '~'})
		}
		var got []string
		faults, rest := Locate(links)
		for _, f := range faults {
			got = append(got, map[bool]string{false: "in:", true: "out:"}[f.Outgoing]+f.At)
		}
		for _, l := range rest {
			got = append(got, l.From+"|"+l.To)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: %v, want %s", tt.name, got, tt.want)
		}
	}
}
