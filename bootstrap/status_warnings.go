package bootstrap

import (
	"slices"
	"strings"

	"muster/internal/problem"
)

// Warning is a problem of this board, its fleet or its cluster that the owner should know of, whatever the board does
// next.
type Warning struct {
	Name string `json:"Name"` // the ID for logs and programs, such as "alarm/space"
	What string `json:"What"` // a short clause that can follow "but": "the cluster refuses all writes"
	// Text gives the problem, its cause and the remedy. It is logged whenever it changes, so it must not contain
	// elapsed times.
	Text string `json:"Text"`

	// These fields are as in [problem.Problem]. Text is Fault and Remedy together.
	Grade  problem.Grade `json:"Grade,omitempty"`
	Scope  problem.Scope `json:"Scope,omitempty"`
	Board  string        `json:"Board,omitempty"`
	Cause  string        `json:"Cause,omitempty"`
	Fault  string        `json:"Fault,omitempty"`
	Remedy string        `json:"Remedy,omitempty"`
	Keys   string        `json:"Keys,omitempty"`
	Steps  problem.Steps `json:"Steps,omitzero"`
}

// Warn turns problems into warnings, and skips those that are zero.
func Warn(problems ...problem.Problem) []Warning {
	var all []Warning
	for _, p := range problems {
		if p.ID != "" {
			all = append(all, Warning{Name: p.ID, What: p.Brief, Text: p.Text(), Grade: p.Grade, Scope: p.Scope,
				Board: p.Board, Cause: p.Remedy.Cause(), Fault: p.Fault, Remedy: p.Remedy.String(), Keys: p.Keys,
				Steps: p.Remedy.Steps()})
		}
	}
	return all
}

// warnings collects all warnings, the most severe first. Fold calls it last, so that a check can use the timers to
// ignore problems that clear within seconds. Status, explain, the log and `why` all show the result.
func warnings(s State) []Warning {
	var all []Warning
	for _, find := range []func(State) []Warning{
		noQuorumWarning,
		lostWrites,
		unfinishedOrders,
		revisionDecreaseWarning,
		spaceAlarm,
		corruptAlarm,
		refusalWarnings,
		accessControlWarning,
		manualChangeWarnings,
		onlyVoterOutdatedWarning,
		applicationWarnings,
		outOfMemory,
		nearCapacity,
		smallStandbys,
		manyClients,
		blockedPorts,
		lossyLinks,
		addressWarnings,
		volumeWarning,
		stateDirWarnings,
		outdatedDiskWarning,
		peerDisks,
		flappingWarning,
		newerBoards,
		oldBoardsWarning,
		profilesDiffer,
		neverVoteWarning,
		rotationWarning,
	} {
		all = append(all, find(s)...)
	}
	return append(all, s.Local...)
}

// Warns reports whether the named warning is active.
func (s State) Warns(name string) bool {
	return slices.ContainsFunc(s.Warnings, func(w Warning) bool { return w.Name == name })
}

// withWarnings appends the active warnings to a decision that otherwise reports no problem. An owner who reads that all
// is well reads no further.
func withWarnings(s State, a Action) Action {
	if a.Do != Wait || a.Hint != "" || len(a.WaitsFor) > 0 || len(s.Warnings) == 0 {
		return a
	}
	var wrong []string
	for _, w := range s.Warnings {
		if !slices.Contains(wrong, w.What) {
			wrong = append(wrong, w.What)
		}
	}
	a.Why += ". Warning: " + strings.Join(wrong, ", and ")
	return a
}
