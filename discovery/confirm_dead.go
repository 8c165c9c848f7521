package discovery

import (
	"context"
	"net/netip"
	"strings"
	"time"
)

// memberlist takes a board for dead by datagrams that did not come. So a board that it buries gets a last question over
// a stream. If it answers it is not dead, and is told so, until memberlist sees it again.

// confirmInterval is the pause between two such questions to a board that answers.
const confirmInterval = 500 * time.Millisecond

// bury takes a node that memberlist takes for dead, or that has left.
func (l *liveness) bury(name string) {
	if l.view.bury(name) {
		l.background.start(func(ctx context.Context) { l.confirmDead(ctx, name) })
	} else if l.view.gone(name) {
		l.news()
	}
}

func (l *liveness) confirmDead(ctx context.Context, name string) {
	if !l.started(ctx) {
		return
	}
	_, where, _ := strings.Cut(name, "@")
	at, err := netip.ParseAddrPort(where)
	for err == nil && l.view.asks(name) && l.answers(ctx, name, at) {
		// That exchanges the states of both: it reads of its death, and objects.
		_, _ = l.list.Join([]string{where})
		select {
		case <-ctx.Done():
			return
		case <-time.After(confirmInterval):
		}
	}
	if ctx.Err() == nil && l.view.buried(name) && l.view.gone(name) {
		l.news()
	}
}

// answers asks a node over a stream, and waits for proofAgain at most. It is false also for one that says that it
// leaves.
func (l *liveness) answers(ctx context.Context, name string, at netip.AddrPort) bool {
	forget, err := l.pose(name, at, byStream)
	defer forget()
	if err != nil {
		return false
	}
	l.await(ctx, name, proofAgain)
	return l.view.buried(name) && !l.view.waits(name)
}
