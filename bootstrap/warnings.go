package bootstrap

import (
	"slices"
	"strings"
)

// warnings finds everything that an owner should know, the gravest first. Fold calls it last, so that each finding can
// rest on what only time can tell: what passes by itself within seconds is no warning. Status, explain, log and `why`
// all show its result.
func warnings(s State) []Warning {
	var all []Warning
	for _, find := range []func(State) []Warning{
		quorumLost,
		lostWrites,
		alarms,
		shutOut,
		olderAlone,
		blockedPorts,
		misplacedBoards,
		stateDirectory,
		newerBoards,
		profilesDiffer,
		votesAnyway,
		secretWaits,
	} {
		all = append(all, find(s)...)
	}
	return append(all, s.Local...)
}

// Warns reports whether a warning of a kind stands.
func (s State) Warns(name string) bool {
	return slices.ContainsFunc(s.Warnings, func(w Warning) bool { return w.Name == name })
}

// butWarned adds to a decision that has nothing else to tell what is wrong all the same: an owner who reads that all is
// well reads no further.
func butWarned(s State, a Action) Action {
	if a.Do != Wait || a.Hint != "" || len(a.WaitsFor) > 0 || len(s.Warnings) == 0 {
		return a
	}
	var wrong []string
	for _, w := range s.Warnings {
		if !slices.Contains(wrong, w.What) {
			wrong = append(wrong, w.What)
		}
	}
	a.Why += "; but " + strings.Join(wrong, ", and ")
	return a
}
