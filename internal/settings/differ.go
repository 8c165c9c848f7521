package settings

import "muster/internal/problem"

// Differ returns the problem that boards have different values of a key, with the remedy that can change that key.
func Differ(key, fault string) problem.Problem {
	p := problem.SettingsDiffer.Found(fault).About(key)
	if scope, _ := ScopeOf(key); scope != Rolling {
		return p.Because(problem.KeyDoesNotRoll.Remedy())
	}
	return p
}
