package doctor

import (
	"slices"

	"muster/internal/problem"
)

// boardWarning is a warning of one board.
type boardWarning struct {
	problem.Problem
	by *board
}

// warned is what boards warn of, each thing once, without the warnings that repeat an entry.
func warned(f fleet, found []Finding) (all []Finding) {
	var warnings []boardWarning
	reporting := f.where(func(b *board) bool { return b.report != nil })
	for _, b := range reporting {
		for _, w := range b.report.Warnings {
			if s := (boardWarning{w, b}); !repeats(f, s, found) {
				warnings = append(warnings, s)
			}
		}
	}
	for _, group := range groups(warnings, func(s boardWarning) [2]string {
		if s.Scope == problem.OfCluster {
			return [2]string{s.ID} // each board words it from its own view
		}
		return [2]string{s.ID, s.Text()}
	}) {
		all = append(all, commonFinding(f, group, len(reporting)))
	}
	return all
}

// commonFinding is the finding for a warning that one or more of the reporting boards have, in its gravest wording.
func commonFinding(f fleet, group []boardWarning, reporting int) Finding {
	var speakers []*board
	for _, same := range groups(group, func(s boardWarning) *board { return s.by }) {
		speakers = append(speakers, same[0].by)
	}
	names := namesOf(speakers)
	w := slices.MinFunc(group, func(a, b boardWarning) int { return rank(a.Grade) - rank(b.Grade) })
	if w.Scope == problem.OfCluster {
		speakers = []*board{w.by}
	}
	entry, who := findingOf(w.Problem), join(names)
	if w.Scope != problem.OfCluster && !slices.Contains(speakers, f.asker) {
		entry.Brief = "" // it may speak of "this board"
	}
	if len(names) == reporting && len(names) > 1 {
		who = "all boards report"
	} else if w.Scope != problem.OfCluster {
		entry.Boards = names
	}
	if atFault := f.where(func(b *board) bool { return w.Board != "" && b.Board == w.Board }); len(atFault) > 0 {
		entry.Boards = namesOf(atFault)
	}
	// These name their boards, and the others are only witnesses.
	if !f.unasked && !slices.Contains([]string{problem.Flapping.ID, problem.ApplicationDown.ID, problem.ApplicationFailing.ID}, w.ID) &&
		!(w.Scope == problem.OfCluster && problem.OfPostgreSQL(w.ID)) {
		entry.Fault = who + ": " + entry.Fault
	}
	return entry.from(speakers...)
}

// repeats reports whether another check has the cause of a warning.
func repeats(f fleet, w boardWarning, found []Finding) bool {
	has := func(check string, board string) bool {
		return slices.ContainsFunc(found, func(x Finding) bool {
			return x.ID == check && (board == "" || slices.Contains(x.Boards, board))
		})
	}
	switch w.ID {
	case "quorum":
		return !f.unasked || f.outage != nil
	case "port/peer", "port/client", "port/gossip":
		return !f.unasked // the probes are fresher
	case "port/large":
		return !f.unasked && (!stalls(w.by) || has("link/loss", "") || slices.ContainsFunc(found, isBroken))
	case problem.LocalEndpoint.ID:
		return w.Remedy.Cause == problem.EndpointFull.Code && w.by.warns(problem.LimitEndpoint.ID)
	case "disk/peer":
		return slices.ContainsFunc(f.boards, func(b *board) bool {
			return b.report != nil && b.Board == w.Board
		})
	case "memory", "link/loss":
		return has(w.ID, "")
	case "gossip/down":
		return has(w.ID, "") || has("idle/no-address", w.by.Name)
	case "disk/errors":
		return has("disk/read-only", w.by.Name)
	case "disk/full", "disk/read-only":
		return has(w.ID, w.by.Name)
	case "disk/low":
		return has("disk/full", w.by.Name)
	case "alarm/corrupt":
		return has("corrupt", "")
	case "address/gone", "address/shared":
		return has(w.ID, "") || has("cut-off", w.by.Name)
	}
	return aboutRollout(w.Problem) || len(differingKeys(w.Problem)) > 0
}

// findingOf takes all from the warning's fields, so that a kind of a later version is graded too. A grade that this
// version does not know counts as broken.
func findingOf(w problem.Problem) Finding {
	if rank(w.Grade) < 0 {
		w.Grade = problem.Broken
	}
	return FindingAt(nil, w)
}
