package sim

import (
	"slices"
	"time"

	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/internal/problem"
)

// ownerPause is how long the owner takes to notice a trouble, and waits after each visit.
const ownerPause = 20 * time.Second

// owner does what the hints say, and nothing else. Of the world it knows only what a person at the boards finds out:
// whether an action changes anything, whether a board is broken, and which cluster its users write to.
type owner struct {
	Trouble
	w     *World
	asked map[question]bool // during this visit
	heard []string          // likewise
	acted bool
}

type question struct {
	board  *board
	doctor bool
}

// visit asks one board, and follows its hints until one action has changed something.
func (o *owner) visit() {
	o.w.after(ownerPause, o.visit)
	o.asked, o.heard = map[question]bool{}, nil
	open := slices.DeleteFunc(slices.Clone(o.w.boards), func(b *board) bool { return !b.answers() })
	if len(open) > 0 && o.ask(question{open[o.Seat%len(open)], o.Doctor}) {
		o.acted = true
	}
}

// ask runs status or doctor on a board, and reports whether a hint led to a change.
func (o *owner) ask(q question) bool {
	if o.asked[q] || !q.board.answers() {
		return false
	}
	o.asked[q] = true
	a := q.board.agent
	follows := func(f doctor.Finding) bool { return o.follow(a.b, f.Remedy) }
	if q.doctor {
		return slices.ContainsFunc(doctor.Diagnose(doctor.Observations{Reports: a.reports()}).Findings, follows)
	}
	s := a.status()
	return s.Outage != nil && o.follow(a.b, s.Outage.Remedy()) || o.follow(a.b, s.Board.Remedy()) ||
		slices.ContainsFunc(doctor.OfStatus(s).Further(), follows)
}

// follow takes the steps of a remedy in their order, up to the first that changes something.
func (o *owner) follow(speaker *board, r problem.Remedy) bool {
	o.heard = append(o.heard, r.Steps.Lines()...)
	for _, s := range r.Steps {
		for _, d := range ownerActionsOf(s) {
			if (!s.Has(problem.LastResort) || o.w.present(o.w.main).lost) && o.do(d, speaker, o.w.meantBy(s)) {
				o.w.say("the owner does %q, as %s says: %s", d, speaker.name(), r)
				return true
			}
		}
	}
	return false
}

func (o *owner) do(d ownerAction, speaker *board, meant []*board) (changed bool) {
	w := o.w
	switch d {
	case askDoctor:
		return o.ask(question{speaker, true})
	case askThere:
		return slices.ContainsFunc(meant, func(b *board) bool { return o.ask(question{b, false}) })
	case recoverNow:
		return w.recoverWithout(isDead)
	case claimData:
		return o.request(bootstrap.RequestClaim, meant, func(*board) bool { return true })
	case yieldData:
		return o.request(bootstrap.RequestYield, meant, func(b *board) bool {
			return b.disk.dir != nil && b.disk.dir.cluster != w.main
		})
	}
	w.flaws = slices.DeleteFunc(w.flaws, func(f flaw) bool {
		found := f.fix == d && slices.ContainsFunc(f.boards, func(b *board) bool { return slices.Contains(meant, b) })
		if found {
			f.mend()
		}
		changed = changed || found
		return found
	})
	return changed
}

// request sends a request to the boards that it suits, and reports whether one has accepted it.
func (o *owner) request(what bootstrap.Request, meant []*board, suits func(*board) bool) (accepted bool) {
	for _, b := range meant {
		if b.answers() && suits(b) && bootstrap.RequestProblem(b.agent.state, what, nil).Text() == "" {
			b.agent.accept(what)
			b.agent.wake(0)
			accepted = true
		}
	}
	return accepted
}
