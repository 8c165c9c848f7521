package discovery

import (
	"net/netip"
	"slices"
	"strings"
	"time"
)

// An overloaded fleet answers late. Boards that then retry at their usual rate keep it overloaded, and none ever sees
// another. So questions, joins and beacons slow down with the backlog. The number of living boards would not do: it is
// smallest just then.

// mostPatience is the largest factor by which a backlog stretches the wait for an answer.
const mostPatience = 8

// Backlog reports whether gossip shows many boards that have not answered yet. Peers lacks them.
func (g *Gossip) Backlog() bool { return g.view.backlog() >= maxAsking }

// howToAsk says how a node is asked, and how long its answer may take. backlogged means that all places for questions
// are taken.
func (l *liveness) howToAsk(n unproven, backlogged bool) (way byte, wait time.Duration) {
	patience := l.timeoutFactor()
	if strings.HasPrefix(n.name, l.board+"@") {
		// A possible twin gets no brakes: this board starts its member once it has seen none for two seconds
		// (discoveryWait in bootstrap/decide_timeouts.go).
		backlogged, patience = false, 1
	}
	if n.tries == 0 || backlogged && n.tries < 3 {
		return byDatagram, patience * proofFirst << n.tries
	}
	if backlogged && !l.budget.spendStream() {
		return byDatagram, patience * proofAgain
	}
	return byStream, patience * proofAgain
}

// timeoutFactor is the factor on the wait for an answer. It is 1 in a small fleet.
func (l *liveness) timeoutFactor() time.Duration {
	return max(l.slower, time.Duration(min(1+l.view.backlog()/maxAsking, mostPatience)))
}

// unasked gives the addresses of the nodes that wait for their first question.
func (l *liveness) unasked() (all []netip.AddrPort) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range slices.Concat(l.urgent, l.queue) {
		if n.tries == 0 && n.waits() {
			all = append(all, n.at)
		}
	}
	return all
}

// pending gives the addresses where a join would add nothing to the question that is due. A few nodes that stay silent
// are worth a join. Where many do, the fleet is overloaded, and joins would keep it so.
func (l *liveness) pending() []netip.AddrPort {
	if l.view.backlog() >= maxAsking {
		return l.view.silent()
	}
	return l.unasked()
}

// silent gives the addresses of the nodes that are shown, and where nobody has answered yet.
func (v *view) silent() (all []netip.AddrPort) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for name, asked := range v.shown {
		_, where, _ := strings.Cut(name, "@")
		if at, err := netip.ParseAddrPort(where); err == nil && asked.another.Board == "" {
			all = append(all, at)
		}
	}
	return all
}

// backlog is the number of nodes that are to be asked still.
func (v *view) backlog() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.shown)
}
