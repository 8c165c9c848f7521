package discovery

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"strings"
	"time"
)

// memberlist declares a node dead when datagrams go missing, so such a node gets one last probe over TCP. A node that
// answers stays alive in the view, and is told of the claim until memberlist sees it again.

const (
	// confirmInterval is the pause between two probes of a node that answers.
	confirmInterval = 500 * time.Millisecond
	// largeFleetConfirm replaces it in a large fleet, and precedes the first probe too. A board that restarts is back
	// before its good-bye has spread, and all the others would probe and join it although its new metadata is on the
	// way.
	largeFleetConfirm = 6 * time.Second
)

// markDead handles a node that memberlist has declared dead, or that has left.
func (l *liveness) markDead(name string) {
	if l.view.markDead(name) {
		l.background.start(func(ctx context.Context) { l.confirmDead(ctx, name) })
	} else if l.view.gone(name) {
		l.news()
	}
}

func (l *liveness) confirmDead(ctx context.Context, name string) {
	large, pause := l.expected > largeFleet, confirmInterval
	if large {
		pause = jitter(largeFleetConfirm)
	}
	if !l.started(ctx) || large && !sleep(ctx, pause) {
		return
	}
	_, where, _ := strings.Cut(name, "@")
	at, err := netip.ParseAddrPort(where)
	for err == nil && l.view.asks(name) && l.answers(ctx, name, at) {
		// A join exchanges state, so the node learns that it was declared dead and refutes it. A few joins are enough.
		if l.budget.mayJoin() && (!large || rand.N(l.expected/slowJoiners) == 0) {
			_ = l.join(at)
		}
		if !sleep(ctx, pause) {
			return
		}
	}
	if ctx.Err() == nil && l.view.markedDead(name) && l.view.gone(name) {
		l.news()
	}
}

// answers challenges a node over TCP and waits up to proofAgain. It also returns false if the node says that it is
// leaving.
func (l *liveness) answers(ctx context.Context, name string, at netip.AddrPort) bool {
	forget, err := l.sendChallenge(name, at, byStream)
	defer forget()
	if err != nil {
		return false
	}
	l.await(ctx, name, proofAgain)
	return l.view.markedDead(name) && !l.view.waits(name)
}
