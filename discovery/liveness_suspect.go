package discovery

import (
	"context"
	"net/netip"
	"strings"
	"time"
)

// memberlist suspects a board that leaves a probe unanswered, and takes it for dead some seconds later unless the board
// objects. Suspicion and objection travel by datagrams, each a few times. A board that was cut off for a moment goes on
// suspecting others when its datagrams about them are lost: they hear nothing of it, and cannot object. The next one
// that suspects such a board then has it declared dead at once. So each suspect is told over a stream.

const (
	tellEvery = 500 * time.Millisecond
	// tellTries is enough for any time after which memberlist takes a suspect for dead.
	tellTries = 120
	// tellTimes: the first exchange of state brings the suspicion there, the second one the objection back.
	tellTimes = 2
	// suspicionLasts is longer than memberlist suspects a board in a fleet of up to 100. A suspect that cannot be told
	// and still lives after that has objected by itself.
	suspicionLasts = time.Minute
)

// suspect takes a node that memberlist suspects. It says so again at each probe that stays unanswered.
func (l *liveness) suspect(node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, begun := l.telling[node]
	if l.telling[node] = time.Now(); begun {
		return
	}
	l.background.start(func(ctx context.Context) {
		l.tellSuspect(ctx, node)
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.telling, node)
	})
}

// Unresponsive returns the boards that are still listed as alive, but have not answered since they left a probe
// unanswered. If no other board confirms that, memberlist takes half a minute to declare them dead.
func (g *Gossip) Unresponsive() (suspects []Peer) {
	peers, l := g.view.read(), g.liveness
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.telling) == 0 {
		return nil
	}
	for _, p := range peers {
		at := l.telling[nodeName(p.Board, netip.AddrPortFrom(p.Address, uint16(p.Port)))]
		if p.Alive && time.Since(at) < suspicionLasts {
			suspects = append(suspects, p)
		}
	}
	return suspects
}

// tellSuspect ends when the node was told, or is taken for dead.
func (l *liveness) tellSuspect(ctx context.Context, node string) {
	if !l.started(ctx) {
		return
	}
	_, where, _ := strings.Cut(node, "@")
	at, err := netip.ParseAddrPort(where)
	for tries, told := 0, 0; err == nil && tries < tellTries && told < tellTimes && l.view.lives(node); tries++ {
		if !sleep(ctx, tellEvery) {
			return
		}
		if l.budget.mayJoin() && l.join(at) == nil {
			told++
		}
	}
}
