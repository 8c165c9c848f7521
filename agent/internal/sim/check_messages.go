package sim

import (
	"fmt"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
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
	// doctorEvery is how many statuses are asked for one doctor. It is prime, so that doctor runs on every board.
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

// isSound is the truth behind a doctor that finds nothing amiss. It does not report a request that makes progress.
func (a *agent) isSound(r reality) bool {
	return r.writes.has(a.b) && !r.stuck && r.margin >= (a.state.Want.Voters-1)/2
}

// stoppedAs is the truth behind an outage.
func (a *agent) stoppedAs(o *control.Outage) func(reality) bool {
	if o != nil && o.Local {
		return func(r reality) bool { return !r.writes.has(a.b) }
	}
	return func(r reality) bool { return r.writes == 0 }
}

func (a *agent) checkStatus(s control.Status) {
	if health := doctor.OfStatus(s).Health; health.Level == control.LevelOK {
		// The verdict speaks only of the boards that this one can see, and gossip takes a moment after a partition.
		seen := slices.DeleteFunc(slices.Clone(a.w.boards), func(b *board) bool {
			return b != a.b && (!a.w.visible(a.b, b) || !a.w.knows(a.b, b))
		})
		a.hold(SaidWell, health.Text, func(r reality) bool { return a.isSound(r) && (r.request == "" || openRequest(seen) == "") })
	}
	if n := s.Margin.MayFail; n != nil && *n > 0 {
		a.hold(SaidMargin, s.Margin.Text, func(r reality) bool { return r.margin >= *n })
	}
	if s.Margin.Stopped {
		a.hold(SaidStopped, s.Headline(), a.stoppedAs(s.Outage))
	}
	if o := s.Outage; o != nil {
		a.checkOutage(o)
		a.checkRemedy(o.Text, o.Remedy())
	}
	if len(s.LostWrites) > 0 {
		a.hold(SaidLost, "some earlier writes were lost", func(reality) bool {
			return slices.ContainsFunc(a.w.fabric.pasts, func(p *past) bool { return p.forked })
		})
	}
}

func (a *agent) checkDoctor(reports control.Reports) {
	d := doctor.Diagnose(doctor.Observations{Reports: reports})
	findings := d.Findings
	if o := d.Outage; o != nil {
		// "No quorum is reachable from this board" is also true of an agent that finds no member to ask.
		unanswered := o.Cause == control.OutageUnanswered && !*reports.Status.Cluster.Quorum
		a.hold(SaidDoctorStopped, o.Text, func(r reality) bool { return a.stoppedAs(o)(r) || unanswered })
		a.checkOutage(o)
	} else if findings[0].Grade == problem.Fine {
		p := reports.Rollout
		namesLock := p != nil && p.Holder != nil && p.State == rollout.Running
		a.hold(SaidDoctorWell, findings[0].Fault, func(r reality) bool {
			if namesLock {
				r.margin++
			}
			// Doctor judges the fleet, which goes on in another cluster if this board's has given way.
			// An agent that has just started may also have met only the other cluster so far.
			elsewhere := r.extinct || r.otherCluster && a.w.now-a.bootedAt < timeToKnow
			return a.isSound(r) || elsewhere && slices.ContainsFunc(a.w.chronicle.moments, a.isSound)
		})
	}
	for _, f := range findings {
		if f.ID == "port" && f.Grade == problem.Fine {
			a.checkOpenPaths(f, reports)
		}
		a.subjectOf(f).checkRemedy(f.Fault, f.Remedy)
	}
}

// subjectOf returns the agent that a finding speaks for: one whose data or whose cluster is not this board's.
func (a *agent) subjectOf(f doctor.Finding) *agent {
	for _, b := range a.w.withID(f.BoardIDs...) {
		if b.answers() && (b.agent.clusterOf() != a.clusterOf() ||
			b.agent.do == bootstrap.Hold && string(b.agent.action.Row) == f.ID) {
			return b.agent
		}
	}
	return a
}

// checkOpenPaths holds doctor's all-clear against the network. Its probes are fresh, so it gets no time to know.
func (a *agent) checkOpenPaths(f doctor.Finding, reports control.Reports) {
	var probers []*board
	for _, r := range reports.Boards {
		probers = append(probers, slices.DeleteFunc(slices.Clone(a.w.boards), func(b *board) bool { return b.name() != r.Host })...)
	}
	a.hold(SaidDoctorPaths, f.Fault, func(reality) bool {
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
	a.checkRemedy(act.Why, act.Hint)
	for _, warning := range a.state.Warnings {
		a.checkRemedy(warning.Fault, warning.Remedy)
	}
	if act.Do == bootstrap.Hold && act.Row == bootstrap.SpaceFull && a.state.Upkeep.Filled {
		a.hold(SaidDelete, act.Why, func(r reality) bool { return r.filled })
	}
	if act.Deserted != "" {
		a.hold(SaidLost, act.Why, func(reality) bool { return a.w.deserted(act.Deserted) })
	}
}

func (a *agent) checkOutage(o *control.Outage) {
	if o.Cause == control.OutageData {
		a.hold(SaidLost, o.Text, func(r reality) bool { return r.lost })
	}
}

// checkRemedy checks the loss that a cause implies, and the actions that can destroy data. Such an action may come
// first only if nothing milder works. After a milder one it may stand for as long as the board cannot tell whether that
// works.
func (a *agent) checkRemedy(fault string, remedy problem.Remedy) {
	var actions []ownerAction
	for _, s := range remedy.Steps {
		actions = append(actions, ownerActionsOf(s)...)
	}
	if !slices.ContainsFunc(actions, ownerAction.destroys) {
		return
	}
	text := fault + "; " + remedy.String()
	switch remedy.Cause {
	case problem.DisksGone.Code:
		a.hold(SaidLost, text, func(r reality) bool { return r.lost })
	case problem.AllDataGone.Code, problem.SnapshotRemains.Code:
		a.hold(SaidLost, text, func(r reality) bool { return r.extinct })
	case problem.LiveDataFills.Code:
		a.hold(SaidDelete, text, func(r reality) bool { return r.filled || r.emptied })
	}
	milder := false
	for _, d := range actions {
		milder = milder || !d.destroys()
		switch d {
		case recoverNow:
			a.hold(SaidRecover, text, func(r reality) bool { return r.lost || milder && !r.inReach.has(a.b) })
		case yieldData:
			a.hold(SaidYield, text, func(r reality) bool {
				return r.lost || r.otherCluster || milder && (!r.inReach.has(a.b) || !r.fit.has(a.b))
			})
		case deleteKeys:
			a.hold(SaidDelete, text, func(r reality) bool { return r.filled || milder })
		}
	}
}
