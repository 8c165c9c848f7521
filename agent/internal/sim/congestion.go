package sim

import (
	"fmt"
	"slices"
	"time"
)

// congest makes the leader's link too slow for the log for a while. Leadership must move if all voters work.
func (w *World) congest(f Fault) {
	l := w.leader()
	if l == nil {
		w.result.Skipped++
		return
	}
	b := w.boards[l.machine]
	b.congested = true
	b.moved()
	w.after(f.For, func() {
		if len(w.scenario.Faults) == 1 && l.list.voters() > 2 && w.leader() == l {
			w.broke(fmt.Sprintf("%s still leads after %v with a link that is too slow", b.name(), f.For))
		}
		b.congested = false
	})
}

// stepDown lets the first follower lead that can win an election.
func (a *agent) stepDown() {
	a.w.after(time.Millisecond, func() {
		for _, o := range slices.Clone(a.w.fabric.servers) {
			if s := a.server; s == nil || s.leader != s || o != s && a.w.fabric.transfer(s, o.id) == nil {
				return
			}
		}
	})
}
