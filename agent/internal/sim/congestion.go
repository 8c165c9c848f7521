package sim

import (
	"fmt"
	"slices"
	"time"

	"muster/bootstrap"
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

// loseLinks makes the links of the leader and of N other boards lossy for a while. Without other faults, leadership
// must move if a voter has a sound link, and else stay.
func (w *World) loseLinks(f Fault) {
	l := w.leader()
	if l == nil {
		w.result.Skipped++
		return
	}
	set := func(lossy bool) {
		for i := range f.N + 1 {
			b := w.boards[(l.machine+i)%len(w.boards)]
			b.lossy = lossy
			b.moved()
		}
	}
	set(true)
	w.after(f.For, func() {
		better := slices.ContainsFunc(w.boards, func(b *board) bool { return !b.lossy && w.startable(b) })
		if now := w.leader(); len(w.scenario.Faults) == 1 && f.For >= 30*time.Second &&
			(now == nil || better && w.boards[now.machine].lossy || !better && now != l) {
			w.broke(fmt.Sprintf("the wrong board leads after %v with lossy links", f.For))
		}
		set(false)
	})
}

func (a *agent) link() bootstrap.Link {
	switch {
	case a.b.lossy:
		return bootstrap.LinkLossy
	case bootstrap.WantsLink(a.state):
		return bootstrap.LinkSound
	}
	return bootstrap.LinkUnknown
}
