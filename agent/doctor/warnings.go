package doctor

import (
	"slices"
	"strings"

	"muster/agent/control"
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
		if ofTheCluster(s.ID) {
			s.Text = "" // each board words it from its own view
		}
		return s.Warning
	}) {
		var names []string
		for _, same := range groups(group, func(s said) *board { return s.by }) {
			names = append(names, same[0].by.Name)
		}
		entry, who := findingOf(group[0].Warning), join(names)
		if len(names) == len(reporting) && len(names) > 1 {
			who = "all boards"
		} else if !ofTheCluster(entry.Check) {
			entry.Boards = names
		}
		if entry.Check != "flapping" { // it names its board, and the others are only witnesses
			entry.Text = who + ": " + entry.Text
		}
		all = append(all, entry)
	}
	return all
}

func ofTheCluster(id string) bool {
	return strings.HasPrefix(id, "memory/") || slices.Contains([]string{"alarm/space", "alarm/corrupt", "space", "access",
		"secret", "flapping", "downgrade", "member/unstarted"}, id)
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
			return b.report != nil && strings.HasPrefix(w.Text, "the disk of "+b.Name+" ")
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
	return strings.HasPrefix(w.ID, "port/") || aboutRollout(w.Warning) || len(keysOf(w.Warning)) > 0
}

// findingOf grades a warning. Its remedy follows the first semicolon.
func findingOf(w control.Warning) Finding {
	text, help, _ := strings.Cut(w.Text, "; ")
	f := finding(w.ID, Broken, nil, text, lines(help)...)
	if weakWarning(w.ID) {
		f.Grade = Weak
	}
	return f
}
