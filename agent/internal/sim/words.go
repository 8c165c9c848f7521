package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
)

// Statement names a kind of statement that the simulation checks.
type Statement string

// The statements. Result.Said counts them, so that no check can pass for lack of cases.
const (
	SaidWell          Statement = "status: all is well"
	SaidMargin        Statement = "status: voters may fail"
	SaidStopped       Statement = "status: writes have stopped"
	SaidLost          Statement = "data is lost"
	SaidRecover       Statement = "hint: recover"
	SaidYield         Statement = "hint: yield"
	SaidDelete        Statement = "hint: delete keys"
	SaidDoctorWell    Statement = "doctor: all is well"
	SaidDoctorPaths   Statement = "doctor: paths are open"
	SaidDoctorStopped Statement = "doctor: writes have stopped"
	SaidRemedy        Statement = "a hint ends the problem"
)

// Statements lists them all.
func Statements() []Statement {
	return []Statement{SaidWell, SaidMargin, SaidStopped, SaidLost, SaidRecover, SaidYield, SaidDelete, SaidDoctorWell,
		SaidDoctorPaths, SaidDoctorStopped, SaidRemedy}
}

const (
	askEvery = 2 * time.Second
	// doctorEvery is how many statuses are asked for one doctor. It is prime, so that all boards get their turn.
	doctorEvery = 11
)

// checkWords records the world, and asks the next board if that is due. It is called once a second.
func (w *World) checkWords() {
	if w.chronicleNow(); w.now%askEvery >= time.Second {
		return
	}
	w.asks++
	b := w.boards[w.asks%len(w.boards)]
	if !b.answers() || w.deaf {
		return
	}
	b.agent.checkStatus(b.agent.status())
	if w.asks%doctorEvery == 0 {
		b.agent.checkDoctor(b.agent.reports())
	}
}

// hold counts a statement, and requires that it was true at some moment of the last timeToKnow.
func (a *agent) hold(kind Statement, text string, so func(reality) bool) {
	w, cluster := a.w, a.clusterOf()
	now := w.present(cluster)
	if now.cluster == "" {
		return // the cluster is a plan so far, or is long gone
	}
	w.result.Said[kind]++
	if w.lately(cluster, so) {
		return
	}
	if w.chronicleNow(); !w.lately(cluster, so) && !a.speaksOfFormer(cluster, so) {
		w.broke(fmt.Sprintf("words: %s: %s (%s) says %q, and the truth is %+v", kind, a.b.name(), a.action.Row, text, now))
	}
}

// speaksOfFormer reports whether a statement is true of the cluster in this board's plan, and the board has only just met
// the cluster that it is about to go to.
func (a *agent) speaksOfFormer(next string, so func(reality) bool) bool {
	p := a.state.Plan
	return p != nil && a.w.lately(bootstrap.FormatID(p.ClusterID()), so) &&
		a.w.lately(next, func(r reality) bool { return !r.writes.has(a.b) })
}

// isSound is the truth behind a doctor that finds nothing amiss. It does not report an order that makes progress.
func (a *agent) isSound(r reality) bool {
	return r.writes.has(a.b) && !r.stuck && r.margin >= (a.state.Want.Voters-1)/2
}

// stoppedAs is the truth behind a text about stopped writes. It speaks for all boards, unless it names this one.
func (a *agent) stoppedAs(text string) func(reality) bool {
	if strings.Contains(text, "this board") {
		return func(r reality) bool { return !r.writes.has(a.b) }
	}
	return func(r reality) bool { return r.writes == 0 }
}

func (a *agent) checkStatus(s control.Status) {
	if summary := s.Summary(); summary.Standing == bootstrap.Well {
		// The verdict speaks only of the boards that this one can see.
		seen := slices.DeleteFunc(slices.Clone(a.w.boards), func(b *board) bool { return b != a.b && !a.w.visible(a.b, b) })
		a.hold(SaidWell, summary.Text, func(r reality) bool { return a.isSound(r) && (r.order == "" || openOrder(seen) == "") })
	}
	if n := s.Margin.MayFail; n != nil && *n > 0 {
		a.hold(SaidMargin, s.Margin.Text, func(r reality) bool { return r.margin >= *n })
	}
	if s.Margin.Stopped {
		a.hold(SaidStopped, s.Headline(), a.stoppedAs(s.Headline()))
		a.hold(SaidStopped, s.Margin.Text, a.stoppedAs(s.Margin.Text))
	}
	a.checkText(s.Margin.Text)
	if o := s.Outage; o != nil {
		a.checkText(o.Text)
		a.checkText(o.Hint)
	}
	if len(s.LostWrites) > 0 {
		a.hold(SaidLost, "some earlier writes were lost", func(reality) bool {
			return slices.ContainsFunc(a.w.fabric.pasts, func(p *past) bool { return p.forked })
		})
	}
}

func (a *agent) checkDoctor(reports control.Reports) {
	findings := doctor.Examine(reports)
	if headline := doctor.Headline(reports); headline != "" {
		// "No quorum answers this board" is also true of an agent that finds no member to ask.
		o := reports.Outage
		unanswered := o != nil && o.Cause == control.OutageUnanswered && o.Text == headline && !*a.status().Cluster.Quorum
		a.hold(SaidDoctorStopped, headline, func(r reality) bool { return a.stoppedAs(headline)(r) || unanswered })
		a.checkText(headline)
	} else if findings[0].Grade == doctor.Fine {
		p := reports.Rollout
		namesTurn := p != nil && p.Holder != nil && strings.Contains(findings[0].Text, *p.Holder)
		a.hold(SaidDoctorWell, findings[0].Text, func(r reality) bool {
			if namesTurn {
				r.margin++
			}
			// Doctor judges the fleet, which goes on in another cluster if this board's has given way.
			return a.isSound(r) || r.extinct && slices.ContainsFunc(a.w.chronicle.moments, a.isSound)
		})
	}
	for _, f := range findings {
		if f.Check == "port" && f.Grade == doctor.Fine {
			a.checkOpenPaths(f, reports)
		}
		a.subjectOf(f).checkText(f.Text + "\n" + strings.Join(f.Help, "\n"))
	}
}

// subjectOf returns the agent that a finding speaks for: one whose data or whose cluster is not this board's.
func (a *agent) subjectOf(f doctor.Finding) *agent {
	for _, b := range a.w.namedIn(strings.Join(f.Boards, " ")) {
		if b.answers() && (b.agent.clusterOf() != a.clusterOf() ||
			b.agent.do == bootstrap.Hold && string(b.agent.action.Row) == f.Check) {
			return b.agent
		}
	}
	return a
}

// checkOpenPaths holds doctor's all-clear against the network. Its probes are fresh, so it gets no time to know.
func (a *agent) checkOpenPaths(f doctor.Finding, reports control.Reports) {
	var probers []*board
	for _, r := range reports.Boards {
		probers = append(probers, a.w.namedIn(r.Host)...)
	}
	a.hold(SaidDoctorPaths, f.Text, func(reality) bool {
		return !slices.ContainsFunc(probers, func(b *board) bool {
			return slices.ContainsFunc(probers, func(o *board) bool { return !a.w.near(b, o) })
		})
	})
}

// checkDecisionWords checks what the agent logs, however briefly.
func (a *agent) checkDecisionWords(act bootstrap.Action) {
	if a.w.deaf {
		return
	}
	a.checkText(act.Why)
	a.checkText(act.Hint)
	for _, warning := range a.state.Warnings {
		a.checkText(warning.Text)
	}
}

// checkText checks the losses that a text states, and the deeds that can destroy data. Such a deed may come first only
// if nothing milder works. After a milder one it may stand for as long as the board cannot tell whether that works.
func (a *agent) checkText(text string) {
	if !mayAlarm(text) {
		return
	}
	read := a.w.read(text)
	if read.quorumLost {
		a.hold(SaidLost, text, func(r reality) bool { return r.lost })
	}
	if read.deserted != "" {
		a.hold(SaidLost, text, func(reality) bool { return a.w.deserted(read.deserted) })
	}
	if read.allLost {
		a.hold(SaidLost, text, func(r reality) bool { return r.extinct })
	}
	if read.filled {
		a.hold(SaidDelete, text, func(r reality) bool { return r.filled })
	}
	if read.wasFilled {
		a.hold(SaidDelete, text, func(r reality) bool { return r.filled || r.emptied })
	}
	milder := false
	for _, s := range read.steps {
		milder = milder || !s.deed.destroys()
		switch s.deed {
		case recoverNow:
			a.hold(SaidRecover, text, func(r reality) bool { return r.lost || milder && !r.inReach.has(a.b) })
		case yieldData:
			a.hold(SaidYield, text, func(r reality) bool {
				return r.lost || r.rivaled || milder && (!r.inReach.has(a.b) || !r.fit.has(a.b))
			})
		case deleteKeys:
			a.hold(SaidDelete, text, func(r reality) bool { return r.filled || milder })
		}
	}
}
