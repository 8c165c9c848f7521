package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/bootstrap"
)

// unwitnessed puts an image back onto a card whether or not anybody can tell. The members must be the same as in the
// image: with other members the old and the new voters could each have a quorum. With f.Other 1, members that
// lose power afterwards have not synced their commit index.
func (w *World) unwitnessed(b *board, f Fault) {
	image, p := w.images[f], w.fabric.pastOf(w.main)
	if !b.power || image == nil || image.dir == nil || !image.dir.logged || image.dir.cluster != w.main ||
		image.Life != b.disk.Life || !sameList(members(image.dir.list().members), p.list.members) {
		w.result.Skipped++
		return
	}
	p.mayFork, p.lateCommit = true, f.Other == 1
	w.off(b, f.For, func() { w.putBack(b, f) })
}

// forks deals an old card together with the absence of all boards that know more, for any length of time. The boards
// that lag are a quorum with the old card. Other faults disturb the fleet before and after the absent ones return.
func forks(r *rand.Rand, s Scenario) []Fault {
	some := func(least, most int) time.Duration {
		return time.Duration(1000*least+r.IntN(1000*(most-least))) * time.Millisecond
	}
	away := func() Kind { return []Kind{PowerCut, PowerCut, Part}[r.IntN(3)] }
	// The founders are the first boards, as a rule.
	voters, lagging := r.Perm(s.Voters), s.Voters/2
	lags := some(60, 90)
	back := lags + some(5, 120)
	faults := []Fault{{At: back, Kind: Unwitnessed, Board: voters[0], For: some(1, 15),
		N: int((back - lags + some(0, 30)).Milliseconds())}}
	if faults[0].N%3 == 0 {
		faults[0].Other = 1
	}
	for _, b := range voters[1 : 1+lagging] {
		faults = append(faults, Fault{At: lags, Kind: away(), Board: b, For: back - lags + some(1, 15)})
	}
	for b := s.Voters; b < s.Boards; b++ {
		faults = append(faults, Fault{At: lags, Kind: PowerCut, Board: b, For: back - lags + some(1, 200)})
	}
	for _, b := range voters[1+lagging:] {
		faults = append(faults, Fault{At: back, Kind: away(), Board: b, For: some(10, 240)})
	}
	for range r.IntN(5) {
		kind := []Kind{Kill, KillAtStep, PowerCut, Mains, Mains, Part, PartOneWay, Split, Late, Loss, Move}[r.IntN(11)]
		faults = append(faults, fillFault(r, kind, back+some(0, 260), s.Boards, s))
	}
	return faults
}

// forgetCommit takes the commit index of a member that loses power back to before its last puts, as if etcd had not
// synced it yet. The database goes back with it, because the agent counts all that a database has applied as committed.
func (b *board) forgetCommit() {
	d := b.disk.dir
	if d == nil || !d.logged {
		return
	}
	for p := b.w.fabric.pastOf(d.cluster); p.mayFork && p.lateCommit && d.commit > 1 && d.commit <= len(d.log) &&
		d.log[d.commit-1].kind == entryPut; {
		d.commit--
		d.applied = min(d.applied, d.commit) // a put does not change the member list
	}
}

// preserved is the cause of an archive entry that is a copy: its member goes on.
const preserved bootstrap.Row = "in-flight"

// preserve copies the data into the archive before a start.
func (a *agent) preserve(act bootstrap.Action) {
	d, reason := a.b.disk, bootstrap.CopyOf(a.state, act)
	reason.Cause = preserved
	if !slices.ContainsFunc(d.archive, func(x stored) bool { return x.reason.Unsure == reason.Unsure }) {
		d.archive = append(d.archive, stored{d.dir.copyOf(), reason})
	}
}

// shareLedgers merges the ledgers of boards that see each other.
func (w *World) shareLedgers() {
	for _, from := range w.boards {
		if from.agent == nil || from.disk.ledger.Equal(bootstrap.Ledger{}) {
			continue
		}
		for _, to := range w.boards {
			if to.agent != nil && !to.disk.ledger.Equal(from.disk.ledger) && w.visible(from, to) {
				to.disk.ledger = to.disk.ledger.Merge(from.disk.ledger)
			}
		}
	}
}

// audit compares suspect archive entries with the cluster, and reports the result.
func (a *agent) audit() {
	d, leader := a.b.disk, a.w.leader()
	for _, x := range d.archive {
		name := x.cluster + "/" + x.member
		if _, reported := d.ledger.Report(d.id, name); reported || leader == nil {
			continue
		}
		suspicion, suspect := bootstrap.Suspect(a.state, x.reason)
		if !suspect {
			continue
		}
		keys, revision := 0, int64(1)
		for _, e := range x.log {
			if e.kind != entryPut {
				continue
			}
			if revision++; !hasPut(leader.dir, e.put) && suspicion.Lost(revision, 0) {
				keys++
			}
		}
		report := bootstrap.LostWrites{Board: d.id, Name: a.b.name(), Archive: name, Suspicion: suspicion}
		d.ledger = d.ledger.Merge(bootstrap.Ledger{Lost: []bootstrap.LostWrites{report.Compared(keys)}})
	}
}

func hasPut(d *dir, n int) bool {
	return slices.ContainsFunc(d.log, func(e entry) bool { return e.kind == entryPut && e.put == n })
}

// unreported says which stranded write the boards do not report yet, or "". Where none is stranded none may be reported.
func (w *World) unreported() string {
	p := w.fabric.pastOf(w.main)
	if !p.forked && !p.mayFork {
		return ""
	}
	for _, b := range w.boards {
		if b.agent == nil {
			continue
		}
		open := b.agent.state.Ledger.Open()
		if !p.forked && b.agent.state.Warns("lost-writes") {
			return b.name() + " reports lost writes, and the history has not forked"
		}
		for _, n := range p.stranded {
			warns := b.agent.state.Warns("lost-writes") || p.lateCommit && b.agent.state.Warns("unsure-writes")
			if !warns || !slices.ContainsFunc(open, func(r bootstrap.LostWrites) bool {
				return r.Keys > 0 && w.archived(r, n)
			}) {
				return fmt.Sprintf("%s does not report where the acknowledged write %d is", b.name(), n)
			}
		}
	}
	return ""
}

// archived reports whether the archive entry that a report names has a write.
func (w *World) archived(r bootstrap.LostWrites, n int) bool {
	return w.any(func(b *board) bool {
		return b.disk.id == r.Board && slices.ContainsFunc(b.disk.archive, func(x stored) bool {
			return x.cluster+"/"+x.member == r.Archive && hasPut(x.dir, n)
		})
	})
}

// strayed reports whether data has committed entries that the present history of its cluster lacks.
func (w *World) strayed(x *dir) bool {
	return w.fabric.pastOf(x.cluster).forked && slices.ContainsFunc(w.fabric.servers, func(s *server) bool {
		return s.dir.cluster == x.cluster && s.leader != nil && s.dir.positionAt(x.commit) != x.positionAt(x.commit)
	})
}
