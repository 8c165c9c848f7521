package sim

import (
	"slices"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// awayFor is how long a voter stays off that its owner declares gone, and that then comes back.
const awayFor = 4 * time.Minute

// loseQuorum takes the cards of all voters but one's at once, of five those of all but two, and has the owner go on
// with what is left. With f.N one of them is only off, for so long that it is declared to be gone, and comes back with
// its old data.
func (w *World) loseQuorum(b *board, f Fault) {
	lost, away := b.disk.dir.cluster, f.N > 0
	also := w.truth(lost).voters() >= 5
	for _, o := range w.boards {
		if o == b || w.hostOf(lost, memberOn(o)) != o {
			continue
		}
		if m, _ := w.truth(lost).find(memberOn(o)); also && !m.learner {
			also = false
			continue
		}
		if away {
			away = false
			w.take(o)
			w.off(o, awayFor, func() {})
			continue
		}
		w.off(o, f.For, func() { w.spoil(o, Fault{Kind: Wipe}) })
	}
	w.after(time.Second, func() { w.requestRecovery(lost) })
}

func memberOn(b *board) string {
	if b.disk.dir == nil {
		return ""
	}
	return b.disk.dir.member
}

// requestRecovery plays an owner who tries every few seconds until the request is accepted.
func (w *World) requestRecovery(lost string) {
	if w.main == lost {
		w.recoverWithout(func(b *board) bool { return !b.power && b.disk.id != "" })
		w.after(5*time.Second, func() { w.requestRecovery(lost) })
	}
}

// recoverWithout is `agent recover`, which names some boards with --gone. It reports whether the board with the newest
// source has accepted the request.
func (w *World) recoverWithout(gone func(*board) bool) bool {
	o := bootstrap.Succession{Survivors: map[string]bootstrap.LogPosition{}}
	var asked *agent
	for _, b := range w.boards {
		d := b.disk.dir
		switch {
		case gone(b):
			o.Gone = append(o.Gone, b.disk.id)
		case b.agent != nil && d != nil && d.cluster == w.main && len(d.log) > 0:
			o.Survivors[b.disk.id] = bootstrap.LogPosition{Term: uint64(d.log[len(d.log)-1].term), Index: uint64(len(d.log))}
			if b.agent.state.Row == bootstrap.LostQuorum {
				asked = b.agent
			}
		}
	}
	if asked == nil {
		return false
	}
	s := asked.state
	s.Succession = o
	choice := bootstrap.ChooseSource(s, "", []bootstrap.Respondent{{ID: s.Self.ID}})
	i := slices.IndexFunc(w.boards, func(b *board) bool { return b.agent != nil && b.disk.id == choice.Board && !gone(b) })
	if i < 0 || choice.Refusal.ID != "" {
		return false
	}
	a := w.boards[i].agent
	o = choice.Succession
	s = a.state
	s.Succession = o
	ready := a.state.Row == bootstrap.LostQuorum || o.Unnamed && a.b.disk.Intent.Do == ""
	if a.request.Request != "" || !ready || bootstrap.RecoverRefusal(s) != "" {
		return false
	}
	a.accept(bootstrap.RequestRecover)
	a.request.Succession = o
	a.wake(0)
	return true
}

// remake makes the data of the next cluster beside that of a board, with all writes of its log or of its snapshot. The
// board decides again before it takes the old data's place.
func (a *agent) remake() {
	old, b, me := a.b.disk.dir, a.b, a.founder()
	if b.disk.Intent.From != "" {
		old = b.disk.snapshot
	}
	me.Life = a.w.newLife()
	p := bootstrap.NextPlan(a.state, me, a.w.newLife())
	d := firstMember(b, p)
	for _, e := range old.log {
		if e.kind == entryPut {
			d.log = append(d.log, entry{term: 1, kind: entryPut, put: e.put})
		}
	}
	d.commit = len(d.log)
	b.disk.next, a.remade = d, &p
}

// firstMember returns the empty data of the only founder of a recovery's plan.
func firstMember(b *board, p founding.Plan) *dir {
	me := p.Founders[0]
	id, _ := p.MemberID(me.Board)
	d := &dir{board: me.Board, life: me.Life, machine: b.n, logged: true, cluster: bootstrap.FormatID(p.ClusterID()),
		member: bootstrap.FormatID(id), term: 1}
	d.log = []entry{{term: 1, kind: entryAdd, member: member{id: d.member, name: me.Name,
		url: me.PeerURL, started: true}}}
	return d
}

// succeeds moves the books from one cluster to the next: every write that was acknowledged must be in it.
func (w *World) succeeds(old string, next *dir) {
	was, is := w.fabric.pastOf(old), w.fabric.pastOf(next.cluster)
	is.acked = slices.Clone(was.acked)
	if n, lost := is.missing(next); lost {
		w.broke("acknowledged write lost: the next generation was made without write " + itoa(n))
		return
	}
	for i, e := range next.log {
		is.list = is.list.apply(e)
		if len(is.acked) > 0 && e.kind == entryPut && e.put == is.acked[len(is.acked)-1] {
			is.at, is.term = i+1, 1
		}
	}
	is.index = len(next.log)
	was.acked, was.at = nil, 0
	w.chronicleNow()
	w.main, w.begun = next.cluster, []string{next.cluster}
}
