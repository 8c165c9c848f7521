package settings

import (
	"maps"
	"slices"
	"strings"

	"muster/internal/plain"
	"muster/internal/problem"
)

// Board is a living board with the values that it runs with.
type Board struct {
	ID, Name string
	Host     string // as `never_vote` matches it
	Values   Values
}

// Difference is a key whose value some boards lack.
type Difference struct {
	Key, To string
	From    map[string][]string // the names of those boards, by their present value
}

// Differences returns what the values would change on the boards, by key.
func (v Values) Differences(boards []Board) (all []Difference) {
	for _, key := range v.Keys() {
		d := Difference{Key: key, To: v[key], From: map[string][]string{}}
		for _, b := range boards {
			if now, known := b.Values[key]; known && now != d.To {
				d.From[now] = append(d.From[now], b.Name)
			}
		}
		if len(d.From) > 0 {
			all = append(all, d)
		}
	}
	return all
}

// Before describes the present values, as they may be shown. It names the boards unless all of so many have the same.
func (d Difference) Before(boards int) string {
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(d.From)) {
		if names := d.From[value]; len(names) == boards {
			parts = append(parts, Shown(d.Key, value))
		} else {
			parts = append(parts, Shown(d.Key, value)+" on "+Some(names))
		}
	}
	return strings.Join(parts, ", ")
}

// After describes the new value, as it may be shown. Without a note, a changed token would look like no change.
func (d Difference) After() string {
	shown := Shown(d.Key, d.To)
	for value := range d.From {
		if Shown(d.Key, value) == shown {
			return shown + " (the hidden part differs)"
		}
	}
	return shown
}

// Some lists a few of the names, and counts the rest.
func Some(names []string) string {
	const most = 3
	return plain.List(slices.Sorted(slices.Values(names)), most)
}

// Objection is a reason not to roll a key's value out.
type Objection struct {
	Key, Why string
	Remedy   problem.Remedy
}

// Unproven returns why the health gate says nothing about a key, or "".
func Unproven(key string) string {
	switch key {
	case "voters", "voters_prefer", "never_vote", "zones":
		return "it takes effect only once all boards have it"
	case "discovery.seeds", "discovery.mdns":
		return "it is used only when the boards do not know each other's addresses yet"
	case PingKey:
		return "a monitoring service may accept pings for a check that does not exist"
	}
	return ""
}
