package discovery

import (
	"context"
	"math"
	"net"
	"net/netip"
	"testing"
	"time"
)

func TestSilenceCountsOnlyAfterManyTries(t *testing.T) {
	g, other := start(t, config(t, 1)), start(t, config(t, 2))
	silent := netip.AddrPortFrom(freshAddress(), other.config.self().Port())
	for name, c := range map[string]struct {
		at           netip.AddrPort
		runs         time.Duration
		echoed, busy bool
	}{
		"it answers":                       {other.config.self(), time.Minute, true, false},
		"it is silent":                     {silent, 3 * probeTries * probeRepeat, false, false},
		"this process got too little time": {silent, 2 * probeRepeat, false, true},
	} {
		node := nodeName(boardID(2), c.at)
		for range missesNeeded {
			g.rtts.lost(node)
		}
		ctx, cancel := context.WithTimeout(t.Context(), c.runs)
		r := g.Probe(ctx, boardID(2), c.at)
		if cancel(); r.Small != c.echoed || r.Busy != c.busy || g.rtts.isLost(node) == c.echoed {
			t.Errorf("%s: %+v; lost for status: %v", name, r, g.rtts.isLost(node))
		}
	}
}

// A board that stalls between the two datagrams of a probe must not look like a link with a smaller MTU.
func TestLargeDatagramsCountAsLostOnlyWhileSmallOnesPass(t *testing.T) {
	const smallSize = ethernetMTU / 2
	g, other := start(t, config(t, 1)), start(t, config(t, 2))
	for name, c := range map[string]struct {
		passes int // how many small datagrams get through; no large one does
		busy   bool
	}{
		"the link drops large packets":       {math.MaxInt, false},
		"the board stalls after a small one": {1, true},
	} {
		link, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(freshAddress(), 0)))
		if err != nil {
			t.Fatal(err)
		}
		defer link.Close()
		go func() {
			buffer := make([]byte, ethernetMTU)
			for passed := 0; passed < c.passes; {
				n, err := link.Read(buffer)
				if err != nil {
					return
				}
				if n < smallSize {
					passed++
					_, _ = link.WriteToUDPAddrPort(buffer[:n], other.config.self()) // the probe shows a failure
				}
			}
		}()
		ctx, cancel := context.WithTimeout(t.Context(), 3*probeTries*probeRepeat)
		r := g.Probe(ctx, boardID(2), link.LocalAddr().(*net.UDPAddr).AddrPort())
		if cancel(); !r.Small || r.Large || r.Busy != c.busy {
			t.Errorf("%s: %+v", name, r)
		}
	}
}
