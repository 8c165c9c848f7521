package doctor

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/settings"
)

// mismatch is a finding about one key.
type mismatch struct {
	Finding
	clause string // the key and its values, which can follow the text of another mismatch
}

// differences has one finding for the boards that share an odd profile, with every key in which they differ. The
// boards' own warnings are worded from their own side.
func differences(r control.Reports) []Finding {
	if p := r.Rollout; p != nil && p.Kind != nil && *p.Kind == rollout.Settings &&
		(p.State == rollout.Running || p.State == rollout.Halted) {
		return nil // they differ on purpose
	}
	byKey := mismatches(r)
	var all []Finding
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		m := byKey[key]
		i := slices.IndexFunc(all, func(o Finding) bool { return len(m.Boards) > 0 && slices.Equal(o.Boards, m.Boards) })
		if i < 0 {
			all = append(all, m.Finding)
			continue
		}
		all[i].Fault += ". " + m.clause
		if rank(m.Grade) < rank(all[i].Grade) {
			all[i].ID, all[i].Grade, all[i].Remedy.Cause = m.ID, m.Grade, m.Remedy.Cause
		}
		all[i].Remedy.Steps = all[i].Remedy.Steps.Union(m.Remedy.Steps)
	}
	return all
}

// mismatches joins the values that the boards report with their warnings, by key.
func mismatches(r control.Reports) map[string]mismatch {
	byKey := map[string]mismatch{}
	for key, byValue := range valuesOf(r) {
		if len(byValue) > 1 {
			byKey[key] = difference(key, byValue, r.Status == nil || r.Status.Cluster.Founded)
		}
	}
	for _, b := range r.Boards {
		for _, w := range b.Warnings {
			keys, own := differingKeys(w), findingOf(w)
			listed := false
			for _, key := range keys {
				m, found := byKey[key]
				if listed = listed || found; found && m.ID != w.ID && w.ID == "profiles" {
					// This warning is graver, and says what the difference does to the cluster.
					own.Fault, own.Boards = m.Fault, m.Boards
					byKey[key] = mismatch{own, m.clause}
				}
			}
			if len(keys) > 0 && !listed && settings.Compared(keys[0]) {
				// The other board is silent.
				if own.Speaker, own.relays = b.Name, true; len(r.Boards) > 1 || r.Status == nil {
					own.Fault = b.Name + ": " + own.Fault
				}
				byKey[keys[0]] = mismatch{Finding: own}
			}
		}
	}
	return byKey
}

// valuesOf returns the names of the boards by key and value, for the keys that all boards should have alike.
func valuesOf(r control.Reports) map[string]map[string][]string {
	all := map[string]map[string][]string{}
	for _, b := range r.Boards {
		for key, value := range settings.Values(b.Settings).Only(settings.Rolling, settings.Fixed) {
			if !settings.Compared(key) {
				continue
			}
			if all[key] == nil {
				all[key] = map[string][]string{}
			}
			all[key][value] = append(all[key][value], b.Name)
		}
	}
	return all
}

// difference describes one key. The rarest value comes first, because it is probably the mistake.
func difference(key string, byValue map[string][]string, hasCluster bool) mismatch {
	values := slices.Sorted(maps.Keys(byValue))
	slices.SortStableFunc(values, func(a, b string) int { return len(byValue[a]) - len(byValue[b]) })
	var parts []string
	for _, value := range values {
		parts = append(parts, fmt.Sprintf("`%s` on %s", settings.Shown(key, value),
			join(slices.Sorted(slices.Values(byValue[value])))))
	}
	var odd []string
	for _, value := range values[:len(values)-1] {
		odd = append(odd, byValue[value]...)
	}
	slices.Sort(odd)
	clause := fmt.Sprintf("`%s` is %s", key, strings.Join(parts, ", "))
	p := settings.Differ(key, "the boards have different settings: "+clause)
	if !hasCluster { // a rollout needs one
		p = p.Because(problem.KeyDoesNotRoll.Remedy())
	}
	return mismatch{FindingAt(odd, p), clause}
}

// differingKeys returns the keys that a warning of differing settings is about; none for other warnings.
func differingKeys(w problem.Problem) []string {
	if w.ID != "settings" && w.ID != "profiles" {
		return nil
	}
	return strings.Fields(w.Keys)
}
