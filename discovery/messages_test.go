package discovery

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestOldAgeOfSenders(t *testing.T) {
	i, at := &inbox{senders: map[string]netip.AddrPort{}}, netip.MustParseAddrPort("127.0.0.1:7946")
	for n := range 10 * maxEntries {
		i.hear(fmt.Sprint(n), at)
		if _, known := i.heard(fmt.Sprint(n)); !known || len(i.senders) > maxEntries {
			t.Fatalf("board %d can be answered: %t, among %d", n, known, len(i.senders))
		}
	}
}
