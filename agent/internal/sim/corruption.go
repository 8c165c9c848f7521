package sim

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// hashCheckEvery is how often the leader compares the hashes of compactions (etcd's CompactHashCheckTime).
const hashCheckEvery = time.Minute

// hashes asks the members for their hashes from a server's host. Each rotten database has a hash of its own.
func (f *fabric) hashes(from *server, asked []bootstrap.Member) []bootstrap.Hash {
	var all []bootstrap.Hash
	for _, m := range asked {
		for _, o := range f.servers {
			if o.url != m.PeerURL || o.dir.cluster != from.dir.cluster || !o.ready || o.wedged || !f.here(o) ||
				!f.both(from.host, o.host) {
				continue
			}
			h := bootstrap.Hash{Member: m.ID, Revision: 1}
			if o.dir.rotten {
				h.Sum = uint32(1 + o.dir.machine)
			}
			all = append(all, h)
			break
		}
	}
	return all
}

// tally is a server's own comparison with its peers.
func (f *fabric) tally(s *server) bootstrap.Tally {
	asked := bootstrap.ListeningAt(members(s.list.members), s.id, s.url)
	return bootstrap.CountHashes(f.hashes(s, asked), asked)
}

// compare is the child's check after its start.
func (a *agent) compare(run int) {
	s := a.server
	if a.run != run || s == nil {
		return
	}
	switch t := a.w.fabric.tally(s); {
	case slices.Contains(t.Odd, s.id):
		a.dispute(s.dir.cluster)
		a.w.fabric.die(s, faultDiverged, "found data inconsistency with a majority of the voters")
		a.w.fabric.settle()
	case t.Differ && s.leader != nil:
		a.w.raiseCorrupt()
	}
}

// readHashes is the agent's comparison, if its decision needs one.
func (a *agent) readHashes() {
	if asked := bootstrap.ToCompare(a.state); asked != nil && a.server != nil {
		a.comparison = bootstrap.Comparison{AsOf: a.w.time(), Members: asked,
			Present: a.w.fabric.hashes(a.server, asked)}
	}
}

func (w *World) raiseCorrupt() {
	if w.alarm |= bootstrap.AlarmCorrupt; w.alarmAt == 0 {
		w.alarmAt = w.now
	}
}

// clearCorrupt clears the alarm, which must not happen while a rotten member leads.
func (w *World) clearCorrupt(at *server) error {
	if at.leader == nil {
		return errNoQuorum
	}
	if at.leader.dir.rotten && at.leader.list.voters() > 1 && w.alarm&bootstrap.AlarmCorrupt != 0 {
		w.broke("rule 1: the alarm CORRUPT is cleared under a leader whose data differs")
	}
	if w.alarm &^= bootstrap.AlarmCorrupt; w.alarm == 0 {
		w.alarmAt = 0
	}
	return nil
}

// corrupted reports whether the fleet has yet to get over a flipped bit.
func (w *World) corrupted(leader *server) bool {
	return w.alarm&bootstrap.AlarmCorrupt != 0 || w.fabric.tally(leader).Differ
}

// diverge flips a bit in a board's database, while the board is off or, with N, while its member runs.
func (w *World) diverge(b *board, f Fault) {
	d := b.disk.dir
	if f.N > 0 {
		d.rotten = true
	} else {
		w.off(b, 5*time.Second, func() { w.spoil(b, f) })
	}
	w.after(5*time.Second+f.For, func() { w.checkHashes(b, d) })
}

// checkHashes is etcd's periodic check for as long as a rotten database is in use, and the owner of a fleet that holds.
func (w *World) checkHashes(b *board, d *dir) {
	if b.disk.dir != d {
		return
	}
	if l := w.leader(); l != nil && w.fabric.tally(l).Differ {
		w.raiseCorrupt()
	}
	if a := b.agent; a != nil && a.do == bootstrap.Hold && a.state.Row == bootstrap.Corrupt && a.server != nil {
		w.chooseSide(d)
	}
	w.after(hashCheckEvery, func() { w.checkHashes(b, d) })
}

// chooseSide is an owner who has no majority to wait for: voters that are gone for good go first, then the rotten one.
func (w *World) chooseSide(rotten *dir) {
	l := w.leader()
	if l == nil {
		return
	}
	gone := rotten.member
	for _, m := range l.list.members {
		switch b := w.hostOf(w.main, m.id); {
		case b == nil || b.dead:
			gone = m.id
		case b.agent == nil || b.agent.server == nil:
			return // it will be back
		}
	}
	w.say("the owner removes member %s: %v", gone, w.fabric.remove(l, gone))
}
