package sim

import (
	"time"

	"muster/bootstrap"
)

// made compares a card with the board that it is in.
func (b *board) made() bootstrap.Match {
	switch {
	case !b.w.scenario.Weak:
		return match(b.disk.hardware == b.hardware)
	case b.disk.drawn == b.drawn:
		return bootstrap.MatchSame
	}
	return bootstrap.MatchLikely
}

// fits says whether this board is the one that the card was made on.
func (a *agent) fits() bootstrap.Match { return bootstrap.Fits(a.state, a.b.made()) }

// copied reports whether the board can tell that its card was made on other hardware.
func (a *agent) copied() bool { return !a.b.unsure && a.fits() == bootstrap.MatchOther }

// recognised keeps the address of today, once it is clear that the card is this board's.
func (a *agent) recognised() {
	if a.facts.Hardware == bootstrap.MatchLikely && a.fits() == bootstrap.MatchSame && !a.b.unsure {
		a.b.disk.Changes++
		a.own()
	}
}

// own takes this board for the one that the card belongs to.
func (a *agent) own() {
	b, d := a.b, a.b.disk
	d.hardware, d.drawn, b.given = b.hardware, b.drawn, false
	if x := d.dir; x != nil && x.logged && x.board == d.id && x.life == d.Life {
		x.machine = b.n
		a.w.fabric.moved(x, b.n)
	}
	a.facts.Hardware = bootstrap.MatchSame
}

// sign says in the data whose it is.
func (a *agent) sign() {
	if x := a.b.disk.dir; x != nil {
		x.board, x.life, x.unowned = a.b.disk.id, a.b.disk.Life, false
	}
}

// claim carries out the request of that name, once the data is signed.
func (a *agent) claim() {
	spoke := a.gossipID()
	a.own()
	a.request.Request, a.b.disk.Origin, a.state.Disk.Origin = "", bootstrap.Origin{}, bootstrap.Origin{}
	a.look()
	a.renamed(spoke)
	a.makeMachine()
}

// renamed lets the others see that this board has left under its former ID: whoever else has that one is seen again.
func (a *agent) renamed(spoke string) {
	if spoke == a.gossipID() || !a.alive() {
		return
	}
	w := a.w
	for _, o := range w.boards {
		if o.agent == nil || o == a.b || !w.visible(a.b, o) {
			continue
		}
		delete(o.agent.peers, spoke)
		for _, x := range w.boards {
			if x != o && x.agent != nil && w.visible(x, o) && (x == a.b || x.agent.gossipID() == spoke) {
				w.seq++
				o.agent.hear(x.agent.metadata(), w.seq)
			}
		}
	}
}

// moveCard brings the card of a board, or a copy of it, to another one, whose owner claims it.
func (w *World) moveCard(b *board, f Fault) {
	o := w.boards[f.Other]
	if b = w.vacant(b); f.N > 0 {
		w.off(b, 5*time.Second, func() { w.spoil(b, Fault{Kind: Clone, Board: b.n, Other: f.Other}) })
		w.inTwo(b, f)
		w.after(5*time.Second, func() { w.settleClaim(b) })
		return
	}
	w.carryCard(o, b, max(f.For, 5*time.Second))
	w.after(5*time.Second, func() { w.settleClaim(b) })
}

// carryCard breaks a board for good, and starts another one with its card after a while.
func (w *World) carryCard(from, to *board, takes time.Duration) {
	from.dead = true
	from.switchOff()
	w.off(to, takes, func() {
		w.forget(to.disk)
		to.disk, from.disk, to.given, to.left = from.disk, &disk{}, true, false
	})
}

// copyFirst switches a board off, starts a copy of its card in another one, and the original after f.For.
func (w *World) copyFirst(b *board, f Fault) {
	b = w.vacant(b)
	w.off(w.boards[f.Other], time.Second+f.For, func() {})
	w.off(b, time.Second, func() { w.spoil(b, Fault{Kind: Clone, Board: b.n, Other: f.Other}) })
	w.inTwo(b, f)
}

// inTwoBoards reports whether a board is a copy that has taken over a member, or the original that has lost it.
func (w *World) inTwoBoards(b *board, x *dir) bool {
	machine, ran := w.fabric.hosts[x.cluster+"/"+x.member]
	return w.scenario.Stable && (b.double != nil || ran && machine != b.n)
}

// inTwo notes that a card is in two boards, of which only both together tell which is the copy: until the copy has an
// identity of its own nothing befalls them.
func (w *World) inTwo(b *board, f Fault) {
	b.double, b.blank, b.doubledAt = w.boards[f.Other], false, w.now
	id := w.boards[f.Other].disk.id
	var settled func()
	settled = func() {
		if b.power && b.disk.id != id {
			b.double = nil
			return
		}
		w.after(time.Second, settled)
	}
	w.after(10*time.Second, settled)
}

// settleClaim is an owner who claims what is on a board, whether or not that is right, until it has been settled.
func (w *World) settleClaim(b *board) {
	if !b.given && b.double == nil {
		return
	}
	if a := b.agent; a != nil && a.fits() != bootstrap.MatchSame {
		a.accept(bootstrap.RequestClaim)
		a.wake(0)
	} else if a != nil && b.given {
		b.given = false // given up on a quorum's word: it is an empty board
	}
	w.after(time.Second, func() { w.settleClaim(b) })
}

// vacant is the first board from b on that has no data and knows the plan; b itself if there is none.
func (w *World) vacant(b *board) *board {
	for i := range w.boards {
		o := w.boards[(b.n+i)%len(w.boards)]
		if o.power && o.disk.dir.empty() && !o.disk.Born && o.disk.Intent.Do == "" && !o.left &&
			o.disk.founding.Chosen != nil {
			return o
		}
	}
	return b
}

// movable reports whether the fleet can bear that a board breaks and its card goes on in another one, which has no
// data.
func (w *World) movable(f Fault) bool {
	b, o := w.vacant(w.boards[f.Board]), w.boards[f.Other]
	f.Board = b.n
	free := b.power && b != o && b.disk.dir.empty() && !b.disk.Born && b.disk.Intent.Do == "" && !b.left &&
		w.planSpread()
	if !free || !w.copyable(f) || o.left || o.unknown() || o.killIn > 0 || b.killIn > 0 {
		return false
	}
	if f.N > 0 {
		// A copy of the only voter's card has all that its cluster is: nobody could tell which of the two is right.
		return w.truth(w.main).voters() > 1 && w.twinsSeen(Fault{Kind: Twin, Board: f.Board, Other: f.Other})
	}
	if w.any(isDead) {
		return false
	}
	l := w.truth(w.main)
	return w.intact(o) >= l.voters()/2+1 && w.caughtUp(o) || l.voters() == 1
}
