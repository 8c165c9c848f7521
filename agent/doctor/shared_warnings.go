package doctor

import (
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// withShared adds the warnings that boards without a report share through gossip. Each kind is listed once for each
// grade, however many boards have it.
func withShared(f fleet, rolling bool, outage *control.Outage, found []Finding) []Finding {
	sharing := f.where(func(b *board) bool {
		w, warns := b.seen.Warns()
		return warns && b.report == nil && !covered(b, w, found) && !(rolling && comesWithUpgrade(w))
	})
	for _, group := range groups(sharing, func(b *board) [2]string {
		return [2]string{b.seen.Warning.ID, string(b.seen.Warning.Grade)}
	}) {
		x := sharedFinding(group)
		i := slices.IndexFunc(found, func(o Finding) bool { return o.ID == x.ID && o.Grade == x.Grade && !o.quotes })
		if i < 0 {
			found = append(found, feasible([]Finding{x}, outage)...)
			continue
		}
		found[i].alsoOn(x.Boards)
		found[i].then(problem.AskForFacts.Remedy())
	}
	return found
}

// covered reports whether a finding already says what a board shares.
func covered(b *board, w control.SharedWarning, found []Finding) bool {
	if kind := problem.Lookup(problem.Warning, w.ID); kind != nil && kind.Witness {
		return slices.ContainsFunc(found, isBroken) // this board's own view names the board at fault, and not a witness
	}
	checks := []string{w.ID}
	switch w.ID {
	case problem.DiskLow.ID, problem.DiskFull.ID, problem.DiskReadOnly.ID, problem.DiskErrors.ID:
		checks = append(checks, problem.DiskOfPeer.ID)
	}
	return slices.ContainsFunc(found, func(x Finding) bool {
		asGrave := isBroken(x) || x.Grade == w.Grade
		return asGrave && slices.Contains(checks, x.ID) && slices.Contains(x.Boards, b.Name)
	})
}

// comesWithUpgrade reports whether a warning is expected of a board that is still waiting to be upgraded.
func comesWithUpgrade(w control.SharedWarning) bool {
	return slices.Contains([]string{problem.NewerMetadata.ID, problem.NewerMessage.ID, problem.OtherVersionInstalled.ID}, w.ID)
}

// sharedFinding is the finding for boards that share the same warning. Only its ID and grade have travelled, so the
// words come from the catalogue, and doctor has the rest.
func sharedFinding(group []*board) Finding {
	w, names := *group[0].seen.Warning, namesOf(group)
	fault := names[0] + " has a warning"
	var remedy problem.Remedy
	switch kind := problem.Lookup(problem.Warning, w.ID); {
	case kind != nil:
		fault = kind.BriefOn(names[0])
		if !slices.ContainsFunc(group, func(b *board) bool { return b.seen.Warning.Specific }) {
			remedy = kind.Usual()
		}
	case w.ID != "":
		fault += " (" + w.ID + ")"
	}
	p := problem.Gossiped(w.ID, w.Grade, fault).Because(remedy).At(idsOf(group)...)
	x := FindingAt(names[:1], p).from(group...)
	x.then(problem.AskForFacts.Remedy())
	x.alsoOn(names[1:])
	return x
}

// alsoOn adds further boards that have the problem of a finding.
func (f *Finding) alsoOn(names []string) {
	if len(names) == 0 {
		return
	}
	also := " (also on " + join(names) + ")"
	f.Boards = slices.Concat(f.Boards, names)
	f.Fault += also
	if f.Brief != "" {
		f.Brief += also
	}
}
