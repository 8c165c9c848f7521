package doctor

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/rollout"
	"muster/internal/settings"
)

// differences reports each key in which boards differ once. The boards' own warnings are worded from their own side.
func differences(r control.Reports) []Finding {
	if p := r.Rollout; p != nil && p.Kind != nil && *p.Kind == rollout.Settings &&
		(p.State == rollout.Running || p.State == rollout.Halted) {
		return nil // they differ on purpose
	}
	byKey := map[string]Finding{}
	for key, byValue := range valuesOf(r) {
		if len(byValue) > 1 {
			byKey[key] = difference(key, byValue)
		}
	}
	for _, b := range r.Boards {
		for _, w := range b.Warnings {
			keys, own := keysOf(w), findingOf(w)
			listed := false
			for _, key := range keys {
				f, found := byKey[key]
				if listed = listed || found; found && f.Check != w.ID && w.ID == "profiles" {
					// This warning is graver, and says what the difference does to the cluster.
					own.Text = f.Text
					byKey[key] = own
				}
			}
			if len(keys) > 0 && !listed {
				// The other board is silent, or its version does not report its values.
				own.Text = b.Name + ": " + own.Text
				byKey[keys[0]] = own
			}
		}
	}
	var all []Finding
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		all = append(all, byKey[key])
	}
	return all
}

// valuesOf returns the names of the boards by key and value, for the keys that all boards should have alike.
func valuesOf(r control.Reports) map[string]map[string][]string {
	all := map[string]map[string][]string{}
	for _, b := range r.Boards {
		for key, value := range settings.Values(b.Settings).Only(settings.Rolling, settings.Fixed) {
			if all[key] == nil {
				all[key] = map[string][]string{}
			}
			all[key][value] = append(all[key][value], b.Name)
		}
	}
	return all
}

// difference describes one key. The rarest value comes first, because it is probably the mistake.
func difference(key string, byValue map[string][]string) Finding {
	values := slices.Sorted(maps.Keys(byValue))
	slices.SortStableFunc(values, func(a, b string) int { return len(byValue[a]) - len(byValue[b]) })
	var parts []string
	for _, value := range values {
		parts = append(parts, fmt.Sprintf("`%s` on %s", value, join(slices.Sorted(slices.Values(byValue[value])))))
	}
	help := "`agent profile apply FILE` gives all boards the values of one file"
	if scope, _ := settings.ScopeOf(key); scope != settings.Rolling {
		help = "run `agent join --profile FILE` with one and the same file on each board"
	}
	return Finding{"settings", Weak, fmt.Sprintf("the settings differ: `%s` is %s", key, strings.Join(parts, ", ")),
		[]string{help}}
}

var quotedKey = regexp.MustCompile("`([a-z_.]+)[:`]")

// keysOf returns the keys that a warning of differing settings names; none for other warnings.
func keysOf(w control.Warning) (keys []string) {
	if w.ID != "settings" && w.ID != "profiles" {
		return nil
	}
	text, _, _ := strings.Cut(w.Text, "; ")
	for _, m := range quotedKey.FindAllStringSubmatch(text, -1) {
		keys = append(keys, m[1])
	}
	return keys
}
