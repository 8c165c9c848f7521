package sim

import (
	"fmt"
	"slices"
	"time"

	"muster/bootstrap"
)

// The periods of the real agent and child: how often a child tells how far its log is, which it says of the time
// before, and how often a board is asked again.
const (
	positionEvery = 5 * time.Second
	askAgain      = time.Second
)

// witness is what an agent knows of the logs of others, and what they say of its own.
type witness struct {
	bootstrap.Witness
	asked        map[string]time.Duration
	watched      string                // the life that this agent has drawn, or whose member it has run
	owesSkip     string                // the life whose member must skip to a new era at its next start
	sample       bootstrap.LogPosition // how far the log was at the last look
	positionTold bootstrap.LogPosition // at the look before
}

// learn keeps what the other boards' gossip metadata says about the members, and the member list.
func (a *agent) learn(o *bootstrap.Observation) {
	a.b.disk.roster.Learn(o, a.clusterOf())
	if a.Learn(o, a.clusterOf()) {
		a.b.disk.hosts = a.MemberHosts
		a.Wrote(true)
	}
	if s, h := a.server, &a.facts.History; s != nil && a.proc == bootstrap.ProcRunning && len(s.trusted) == 1 &&
		s.trusted[0] != bootstrap.Era(h.Commit.Term) {
		*h = s.dir.history()
		o.Disk.History = *h
	}
	if len(o.Disk.History.Branches) > 0 && o.Disk.Signature == bootstrap.MatchSame {
		a.b.disk.ledger = a.b.disk.ledger.Merge(o.Disk.History.Ledger())
	}
	a.observeSnapshot(o)
	o.Ledger = a.b.disk.ledger
	o.Disk.Watched = a.watched == a.b.disk.Life || a.w.plant.trusting
}

// tellPosition lets the child say how far its log was at the look before.
func (a *agent) tellPosition(run int) {
	s := a.server
	if a.run != run || s == nil {
		return
	}
	a.positionTold, a.sample = a.sample, s.shows()
	if a.proc == bootstrap.ProcRunning && a.positionTold != (bootstrap.LogPosition{}) {
		a.facts.Log, a.facts.History = a.positionTold, a.facts.History.Applied(a.positionTold)
	}
	a.later(positionEvery, func() { a.tellPosition(run) })
}

// askWitnesses asks the boards that have not said yet what they remember of this one.
func (a *agent) askWitnesses() {
	for _, id := range bootstrap.Unasked(a.state) {
		if at, asked := a.asked[id]; asked && a.w.now-at < askAgain {
			continue
		}
		a.asked[id] = a.w.now
		a.w.message(a.b, id, func(o *agent) {
			r := bootstrap.Remember(o.MemberHosts, o.Seen, a.gossipID())
			r.Board, r.History = o.gossipID(), bootstrap.OwnHistory(o.facts)
			ledger := o.b.disk.ledger
			o.w.message(o.b, a.gossipID(), func(back *agent) {
				if back == a {
					r.At, a.b.disk.ledger = a.w.time(), a.b.disk.ledger.Merge(ledger)
					a.Hear(r)
					a.wake(0)
				}
			})
		})
	}
}

// message brings something to the agent of a board, unless it gets lost.
func (w *World) message(from *board, id string, take func(*agent)) {
	if w.lossy > 0 && w.random.Float64() < w.lossy {
		return
	}
	w.after(time.Millisecond+w.some(min(w.late, 50*time.Millisecond)), func() {
		for _, o := range w.boards {
			if o.agent != nil && o.agent.gossipID() == id && w.visible(from, o) {
				take(o.agent)
			}
		}
	})
}

// noticing is how long a board that could tell must have been in sight before a start on
// an older disk is held against the agent.
const noticing = 5 * time.Second

// checkOlder holds a start from data against what others could have told: that the disk
// is older than its member.
func (w *World) checkOlder(a *agent, x *dir) {
	// What is remembered of the other side of a fork says nothing of a disk.
	if w.fabric.pastOf(x.cluster).forked || w.lossy > 0 || w.late > time.Second || a.watched == a.b.disk.Life {
		return
	}
	for _, o := range w.boards {
		if o == a.b || o.agent == nil || w.now-o.agent.bootedAt < noticing || w.now-a.bootedAt < noticing ||
			!w.visible(a.b, o) || !w.knows(a.b, o) || x.list().voters() < 2 {
			continue
		}
		for _, m := range o.agent.MemberHosts {
			if m.Member == x.member && m.Log.Beyond(x.position()) {
				w.broke(fmt.Sprintf("rule 5: %s starts a disk that is older than its member: %s remembers %v, and "+
					"it has %v", a.b.name(), o.name(), m.Log, x.position()))
			}
		}
	}
}

// position is the end of the log of a stopped member.
func (d *dir) position() bootstrap.LogPosition {
	return bootstrap.LogPosition{Term: uint64(d.term), Index: uint64(len(d.log))}
}

// reached notes how far the logs of all members ever were.
func (f *fabric) reached() {
	for _, s := range f.servers {
		p := f.pastOf(s.dir.cluster)
		p.reach[s.id] = p.reach[s.id].Max(s.dir.position())
	}
}

// aged reports whether a directory is older than its member was.
func (w *World) aged(x *dir) bool {
	return w.fabric.pastOf(x.cluster).reach[x.member].Beyond(x.position())
}

// list is the members by the log.
func (d *dir) list() (l list) {
	for _, e := range d.log {
		l = l.apply(e)
	}
	return l
}

// image is a copy of a card, for a fault that puts it back.
func (w *World) image(f Fault) {
	if w.images == nil {
		w.images = map[Fault]*disk{}
	}
	w.images[f] = w.boards[f.Board].disk.copyOf()
}

// putBack brings the image of a card back onto it.
func (w *World) putBack(b *board, f Fault) {
	old, next := b.disk, w.images[f].copyOf()
	next.secrets.image = true
	if x := next.dir; x != nil && old.dir != nil && x.cluster == old.dir.cluster && x.member == old.dir.member {
		x.cut = max(x.cut, old.dir.cut, len(old.dir.log))
		if p := w.fabric.pastOf(x.cluster); p.holds(x) {
			delete(p.taken, x.member)
		}
	}
	w.forget(old)
	b.disk = next
	b.left = next.Intent.Do == bootstrap.IntentLeave || next.Intent.Do == bootstrap.IntentLeft || next.archiving.Leaves
	if next.dir != nil && next.dir.logged {
		w.keep(next.dir)
	}
	for _, x := range next.archive {
		if x.logged {
			w.keep(x.dir)
		}
	}
}

// noticed reports whether a board that is on would know that the disk of another ends
// before its member did; w remembers it, and spares it until that is settled.
func (w *World) noticed(b *board, id string, end bootstrap.LogPosition) bool {
	for _, o := range w.boards {
		if o == b || o.agent == nil || o.killIn > 0 || !w.visible(b, o) {
			continue
		}
		if slices.ContainsFunc(o.disk.hosts, func(m bootstrap.MemberHost) bool {
			return m.Member == id && m.Log.Beyond(end)
		}) {
			w.knowing = append(w.knowing, soleWitness{b, o, w.ignorant(id, end) >= min(w.truth(w.main).voters()/2+1, 2)})
			return true
		}
	}
	return false
}

// ignorant counts the boards that remember a member and not that it was further: those
// whose word lets it start.
func (w *World) ignorant(id string, end bootstrap.LogPosition) int {
	n := 0
	for _, o := range w.boards {
		if slices.ContainsFunc(o.disk.hosts, func(m bootstrap.MemberHost) bool {
			return m.Member == id && !m.Log.Beyond(end)
		}) {
			n++
		}
	}
	return n
}

// soleWitness is a board that alone may know that another one's disk is old. It is not to be away at all where enough
// others would vouch for that disk in good faith. Without who nobody knows, and all others stay on.
type soleWitness struct {
	of, who *board
	needed  bool
}

// spared reports whether a fault leaves those alone who alone know that a disk is old,
// until it was given up or has caught up: they are switched on, and reached, within the
// minute that the old disk waits for them.
func (w *World) spared(f Fault) bool {
	w.knowing = slices.DeleteFunc(w.knowing, func(k soleWitness) bool {
		d := k.of.disk.dir
		return d == nil || len(d.log) >= d.cut
	})
	for _, k := range w.knowing {
		switch f.Kind {
		case Loss:
			return f.N <= 50
		case Mains:
			if k.needed {
				return false
			}
		case PowerCut, Kill, Part, Split, Wedge:
			if (k.who == nil || w.boards[f.Board] == k.who || f.Kind == Split) && (f.For > 40*time.Second || k.needed) {
				return false
			}
		case Wipe, Clone, CopyData, OldData, OldCard, Dead, Forget, Twin, Leave, Diverge, Damage, DataLost, TailLost,
			RemoveByHand, Unplug, Move, Swap, MoveAll, MoveOff:
			if w.boards[f.Board] == k.who || w.boards[f.Other] == k.who || f.Kind == MoveAll || f.Kind == MoveOff {
				return false
			}
		}
	}
	return true
}
