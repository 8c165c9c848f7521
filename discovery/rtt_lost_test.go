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

// A starved board answers memberlist's datagram after its deadline, and sometimes the TCP probe before it.
func TestLateDatagramsAreNotLost(t *testing.T) {
	g, other := start(t, config(t, 1)), start(t, config(t, 2)) // not joined, so memberlist probes neither
	slow := nodeName(boardID(2), other.config.self())
	blocked := nodeName(boardID(3), netip.AddrPortFrom(freshAddress(), other.config.self().Port()))
	for range missesNeeded {
		for _, node := range []string{blocked, slow} {
			g.bridge.logger().Printf("[WARN] memberlist: Was able to connect to %s over TCP but UDP probes failed", node)
		}
	}
	eventually(t, 20*time.Second, "the datagrams of the slow board are not taken for lost", func() bool { return !g.rtts.isLost(slow) })
	if !g.rtts.isLost(blocked) {
		t.Error("the datagrams of a board that answers none are not taken for lost")
	}
}

func TestAnEchoCountsWhenNobodyWaitsForItAnyMore(t *testing.T) {
	g, other := start(t, config(t, 1)), start(t, config(t, 2))
	slow := nodeName(boardID(2), other.config.self())
	for range missesNeeded {
		g.rtts.lost(slow)
	}
	if g.hearEcho(other.echoFrame(echo{}, 0)); !g.rtts.isLost(slow) {
		t.Error("the frame that a probe sends over TCP counts as an answer")
	}
	if g.hearEcho(other.echoFrame(echo{Answer: "long ago"}, 0)); g.rtts.isLost(slow) {
		t.Error("a late answer does not count")
	}
}
