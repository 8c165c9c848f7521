package doctor

import (
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/problem"
)

// said is a warning of one board.
type said struct {
	control.Warning
	by *board
}

// warned is what boards warn of, each thing once, without the warnings that repeat an entry.
func warned(f fleet, found []Finding) (all []Finding) {
	var warnings []said
	reporting := f.where(func(b *board) bool { return b.report != nil })
	for _, b := range reporting {
		for _, w := range b.report.Warnings {
			if s := (said{w, b}); !repeats(f, s, found) {
				warnings = append(warnings, s)
			}
		}
	}
	for _, group := range groups(warnings, func(s said) control.Warning {
		if s.Scope == problem.OfCluster {
			return control.Warning{ID: s.ID} // each board words it from its own view
		}
		return control.Warning{ID: s.ID, Text: s.Text}
	}) {
		var names []string
		for _, same := range groups(group, func(s said) *board { return s.by }) {
			names = append(names, same[0].by.Name)
		}
		entry, who := findingOf(group[0].Warning), join(names)
		if len(names) == len(reporting) && len(names) > 1 {
			who = "all boards"
		} else if group[0].Scope != problem.OfCluster {
			entry.Boards = names
		}
		if entry.Check != "flapping" { // it names its board, and the others are only witnesses
			entry.Text = who + ": " + entry.Text
		}
		all = append(all, entry)
	}
	return all
}

// repeats reports whether another check has the cause of a warning.
func repeats(f fleet, w said, found []Finding) bool {
	has := func(check string, board string) bool {
		return slices.ContainsFunc(found, func(x Finding) bool {
			return x.Check == check && (board == "" || slices.Contains(x.Boards, board))
		})
	}
	switch w.ID {
	case "quorum":
		return true
	case "disk/peer":
		return slices.ContainsFunc(f.boards, func(b *board) bool {
			return b.report != nil && b.Board == w.Board
		})
	case "memory", "link/loss":
		return has(w.ID, "")
	case "disk/errors":
		return has("disk/read-only", w.by.Name)
	case "alarm/corrupt":
		return has("corrupt", "")
	case "address/gone", "address/shared":
		return has(w.ID, "") || has("cut-off", w.by.Name)
	}
	return strings.HasPrefix(w.ID, "port/") || aboutRollout(w.Warning) || len(differingKeys(w.Warning)) > 0
}

// findingOf takes all from the warning's fields, so that a kind of a later version is graded too. A grade that this
// version does not know counts as broken.
func findingOf(w control.Warning) Finding {
	if rank(Grade(w.Grade)) < 0 {
		w.Grade = problem.Broken
	}
	return FindingAt(nil, problem.Problem{ID: w.ID, Grade: w.Grade, Fault: w.Fault,
		Remedy: problem.Relayed(w.Cause, w.Remedy)})
}
