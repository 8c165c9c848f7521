package sim

import (
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// tryBackup switches on a spare board that has restored a snapshot of the fleet's cluster elsewhere. With f.N its owner
// has named all boards as gone there. After f.For the owner gives the trial up.
func (w *World) tryBackup(b *board, f Fault) {
	var blank bootstrap.State
	for _, o := range w.boards {
		if o.agent != nil {
			blank.Want = o.agent.state.Want
		}
		if f.N > 0 {
			blank.Disk.Intent.Gone += " " + o.disk.id
		}
	}
	me := founding.Founder{Board: b.hardware, Life: w.newLife(), Name: b.name(), PeerURL: b.peerURL()}
	p := bootstrap.RestoredPlan(blank, me, w.newLife(), 2, []string{w.main})
	d := firstMember(b, p)
	d.log = append(d.log, entry{term: 1, kind: entryPut, put: 1})
	d.commit = len(d.log)
	past := w.fabric.pastOf(d.cluster)
	for _, e := range d.log {
		past.list = past.list.apply(e)
	}
	past.index, past.trial = len(d.log), true
	b.disk = &disk{id: b.hardware, hardware: b.hardware, dir: d, founding: founding.Record{Chosen: &p}}
	b.disk.Life, b.disk.Born = me.Life, true
	b.switchOn()
	w.after(f.For, func() { w.endTrial(b) })
}

// endTrial plays an owner who runs `agent yield` on the spare until it has given up its data.
func (w *World) endTrial(b *board) {
	if b.disk.dir == nil || !w.fabric.pastOf(b.disk.dir.cluster).trial {
		return
	}
	if a := b.agent; a != nil && a.state.Row == bootstrap.TwoClusters {
		a.accept(bootstrap.RequestYield)
		a.wake(0)
	}
	w.after(5*time.Second, func() { w.endTrial(b) })
}

// checkStays holds a board against rule 8: beside a trial it neither takes its data for stale nor sends clients there.
func (w *World) checkStays(b *board) {
	for _, p := range w.fabric.pasts {
		if a := b.agent; p.trial && b.n < w.scenario.Boards && a != nil &&
			(a.clusterOf() == p.cluster || a.state.Row == bootstrap.StaleData) {
			w.broke("rule 8: " + b.name() + " goes to the trial of a backup")
		}
	}
}
