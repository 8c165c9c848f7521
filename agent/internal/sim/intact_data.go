package sim

import "muster/bootstrap"

// caughtUp reports whether a quorum holds all that was committed, without one board:
// a log that lost its end says nothing, and its member votes on.
func (w *World) caughtUp(without *board) bool {
	most, n := 0, 0
	for _, b := range w.boards {
		if d := b.disk.dir; d != nil && d.cluster == w.main {
			most = max(most, d.commit)
		}
	}
	l := w.truth(w.main)
	for _, b := range w.boards {
		d := b.disk.dir
		if b == without || b.dead || d == nil || d.cluster != w.main || !b.owns(d) || len(d.log) < max(most, d.cut) {
			continue
		}
		if m, ok := l.find(d.member); ok && !m.learner {
			n++
		}
	}
	return n >= l.voters()/2+1
}

// intact is intactIn of the cluster that users write to.
func (w *World) intact(without *board) int { return w.intactIn(w.main, without) }

// intactIn counts the voters of a cluster's committed list whose data is whole and can be
// started where it lies, without that of one board.
func (w *World) intactIn(cluster string, without *board) int {
	l, n := w.truth(cluster), 0
	for _, m := range l.members {
		if m.learner {
			continue
		}
		for _, b := range w.boards {
			if b != without && b.holdsSound(cluster) && b.disk.dir.member == m.id {
				n++
				break
			}
		}
	}
	return n
}

// holdsSound reports whether a board has whole data of a cluster that it can start.
func (b *board) holdsSound(cluster string) bool {
	d := b.disk.dir
	return !b.dead && d != nil && d.logged && d.damage == "" && !d.rotten && d.cluster == cluster && b.owns(d) &&
		len(d.log) > 0 && len(d.log) >= d.cut && b.disk.Intent.Do != bootstrap.IntentArchive && !b.yields()
}

// yields reports whether a board is about to give its data up because its owner said so.
func (b *board) yields() bool {
	return b.agent != nil && b.agent.request.Request == bootstrap.RequestYield
}
