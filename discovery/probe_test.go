package discovery

import (
	"context"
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
