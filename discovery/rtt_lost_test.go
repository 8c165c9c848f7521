package discovery

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// TestLostDatagramsAreNoticed reads memberlist's own words, and keeps them out of the log: they come at each probe.
func TestLostDatagramsAreNoticed(t *testing.T) {
	var log strings.Builder
	rtts := newRTTs()
	b := newLogBridge(zerolog.New(&log).Level(zerolog.InfoLevel), func(netip.Addr, string) {})
	b.lost = rtts.lost
	const node = "6f0c70f6d28035b0@10.77.0.11:7946"
	miss := func() {
		if _, err := b.Write([]byte("[WARN] memberlist: Was able to connect to " + node +
			" over TCP but UDP probes failed, network may be misconfigured\n")); err != nil {
			t.Fatal(err)
		}
	}
	for i := range missesNeeded {
		if rtts.isLost(node) {
			t.Errorf("%d probes without a datagram count as a blocked port", i)
		}
		miss()
	}
	if !rtts.isLost(node) || log.String() != "" {
		t.Errorf("noticed: %v, logged %q", rtts.isLost(node), log.String())
	}
	if rtts.add(node, time.Millisecond); rtts.isLost(node) {
		t.Error("a datagram was answered, and they still count as lost")
	}
	if miss(); rtts.isLost(node) {
		t.Error("what was lost before the last answer still counts")
	}
}
