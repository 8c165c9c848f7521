package sim

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// snapshotName is the name of a board's only snapshot.
const snapshotName = "0001"

// outrun keeps a voter off while clients write. A standby then takes a snapshot, the other voters lose their cards, and
// the owner recovers. Only the snapshot has all acknowledged writes.
func (w *World) outrun(b *board, f Fault) {
	lost := w.main
	if w.hostOf(lost, memberOn(b)) != b {
		return
	}
	w.off(b, f.For, func() {})
	w.after(f.For-time.Second, func() {
		leader := w.leader()
		keeper := slices.IndexFunc(w.boards, func(o *board) bool { return o.agent != nil && o.disk.dir == nil })
		if leader == nil || keeper < 0 {
			return
		}
		snapshot := leader.dir.copyOf()
		snapshot.log = snapshot.log[:snapshot.commit]
		w.boards[keeper].disk.snapshot = snapshot
		w.boards[keeper].agent.wake(0)
		for _, o := range w.boards {
			if o != b && w.hostOf(lost, memberOn(o)) == o {
				w.off(o, f.For, func() { w.spoil(o, Fault{Kind: Wipe}) })
			}
		}
		w.after(5*time.Second, func() { w.requestRecovery(lost) })
	})
}

// observeSnapshot lists the board's snapshot, and announces it in the ledger.
func (a *agent) observeSnapshot(o *bootstrap.Observation) {
	d := a.b.disk
	if d.snapshot == nil {
		return
	}
	revision := int64(1)
	for _, e := range d.snapshot.log {
		if e.kind == entryPut {
			revision++
		}
	}
	o.Kept = []bootstrap.KeptSnapshot{{Name: snapshotName, Cluster: d.snapshot.cluster, Revision: revision,
		Verified: true, Readable: true, Applied: d.snapshot.positionAt(d.snapshot.commit)}}
	d.ledger = d.ledger.Merge(bootstrap.SnapshotNews(a.state, d.ledger, o.Kept))
}
