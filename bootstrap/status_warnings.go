package bootstrap

import (
	"slices"
	"strings"

	"muster/internal/problem"
)

// Warn returns the problems that are not zero. A warning is a problem that the operator should know of, whatever the
// board does next.
func Warn(problems ...problem.Problem) (all []problem.Problem) {
	for _, p := range problems {
		if p.ID != "" {
			all = append(all, p)
		}
	}
	return all
}

// warnings collects all warnings, the most severe first. Fold calls it last, so that a check can use the timers to
// ignore problems that clear within seconds. Status, explain, the log and `why` all show the result.
func warnings(s State) []problem.Problem {
	var all []problem.Problem
	for _, find := range []func(State) []problem.Problem{
		noQuorumWarning,
		lostWrites,
		unfinishedOperations,
		revisionDecreaseWarning,
		spaceAlarm,
		corruptAlarm,
		refusalWarnings,
		accessControlWarning,
		accessPendingWarning,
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
	return slices.ContainsFunc(s.Warnings, func(w problem.Problem) bool { return w.ID == name })
}

// withWarnings appends the active warnings to a decision that otherwise reports no problem. An owner who reads that all
// is well reads no further.
func withWarnings(s State, a Action) Action {
	if a.Do != Wait || a.Hint.String() != "" || len(a.WaitsFor) > 0 || len(s.Warnings) == 0 {
		return a
	}
	var wrong []string
	for _, w := range s.Warnings {
		if !slices.Contains(wrong, w.Brief) {
			wrong = append(wrong, w.Brief)
		}
	}
	a.Why += ". Warning: " + strings.Join(wrong, ", and ")
	return a
}
