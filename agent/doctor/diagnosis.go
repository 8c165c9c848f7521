package doctor

import (
	"net/netip"
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// Observations are all that a diagnosis rests on. `agent status`, the dashboard and the metrics set only Status.
type Observations struct {
	control.Reports
	// Closed holds the members' client ports that a laptop does not reach, each with the laptop's own address on the way
	// there. That address is zero if there is no route.
	Closed map[netip.AddrPort]netip.Addr
	// Via is the ssh host from which those ports were probed, or "".
	Via string
	// Local is what the command has found on its own machine, if no agent answers.
	Local []problem.Problem
}

// Diagnosis says how healthy a fleet is, and what is wrong with it.
type Diagnosis struct {
	Health   control.Health
	Outage   *control.Outage // nil unless writes have stopped; its text is then that of Health
	Findings []Finding       // the most severe first
}

// Diagnose is the one place that decides what is wrong with a fleet.
func Diagnose(o Observations) Diagnosis {
	r, asked := o.Reports, o.Status == nil || len(o.Boards) > 0
	if !asked {
		r = reportsOf(o.Status)
	}
	r = withoutRestart(r)
	f := fleetOf(r)
	f.unasked = !asked
	known := causesOf(f)
	d := Diagnosis{Outage: outageOf(f, known)}
	all := failures(f, known)
	for _, p := range o.Local {
		all = append(all, FindingAt(nil, p))
	}
	atWork := len(all) == 0
	lesser := slices.Concat(differences(r), clocks(r), warned(f, all), rollouts(f, r), openPaths(f),
		duplicateNames(r), systems(r), certificates(r), access(r), disks(r), backups(r))
	all = append(all, feasible(lesser, d.Outage)...)
	all = append(all, unexplained(f, d.Outage, all)...)
	if !f.askerIsolated(known) { // an isolated board has only the warnings from before it was cut off
		all = withShared(f, running(r), d.Outage, all)
	}
	all = slices.Concat(all, capacity(r, all), fewVoters(f, d.Outage, all), closedPorts(f, o, all))
	// "None is broken" would contradict a broken finding.
	if atWork && asked && !slices.ContainsFunc(all, isBroken) {
		all = slices.Insert(all, 0, FindingAt(nil, problem.Boards.Fine(working(r))))
	}
	slices.SortStableFunc(all, func(a, b Finding) int { return rank(a.Grade) - rank(b.Grade) })
	for _, x := range all {
		d.Findings = append(d.Findings, f.identified(x))
	}
	d.Health = healthOf(f, d)
	return d
}

// feasible removes the steps that cannot work during an outage from the findings.
func feasible(all []Finding, outage *control.Outage) []Finding {
	if outage == nil || outage.Cause == control.OutageAlarm {
		return all
	}
	for i, x := range all {
		all[i].Remedy.Steps = x.Remedy.Steps.WithoutQuorum()
	}
	return all
}

// OfStatus diagnoses a fleet by what one board sees, without asking the others.
func OfStatus(s control.Status) Diagnosis {
	return Diagnose(Observations{Status: &s})
}

// Problems returns the findings that lower the health.
func (d Diagnosis) Problems() []Finding {
	return slices.DeleteFunc(slices.Clone(d.Findings), func(f Finding) bool { return !f.lowersHealth() })
}

// Further returns the problems for a display that shows the outage and the board's own state already.
func (d Diagnosis) Further() []Finding {
	return slices.DeleteFunc(d.Problems(), func(f Finding) bool { return f.quotes })
}

// identified gives a finding and its steps the IDs of its boards.
func (f fleet) identified(x Finding) Finding {
	for _, name := range x.Boards {
		if i := slices.IndexFunc(f.boards, func(b *board) bool { return b.Name == name }); i >= 0 {
			x.BoardIDs = append(x.BoardIDs, f.boards[i].Board)
		}
	}
	if !x.relays {
		x.Remedy.Steps = x.Remedy.Steps.At(x.BoardIDs...)
		if f.asker != nil {
			x.Speaker = f.asker.Name
		}
	}
	return x
}
