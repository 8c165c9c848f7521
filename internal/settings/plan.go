package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster/profiles"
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

// Before describes the present values. It names the boards unless all of so many have the same.
func (d Difference) Before(boards int) string {
	var parts []string
	for _, value := range slices.Sorted(maps.Keys(d.From)) {
		if names := d.From[value]; len(names) == boards {
			parts = append(parts, value)
		} else {
			parts = append(parts, value+" on "+some(names))
		}
	}
	return strings.Join(parts, ", ")
}

func some(names []string) string {
	const most = 3
	names = slices.Sorted(slices.Values(names))
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

// Objection is a reason not to roll a key's value out.
type Objection struct{ Key, Why, Remedy string }

// Objections checks a profile that is to become an edition. set has the keys that its file sets, and database is the
// size of the largest member's database.
func Objections(p *profiles.Profile, set map[string]int, boards []Board, database int64) (all []Objection) {
	wanted := Of(p)
	for _, key := range wanted.Keys() {
		var lacking []string
		changes, somewhere := false, false
		for _, b := range boards {
			now, known := b.Values[key]
			if !known {
				lacking = append(lacking, b.Name)
			}
			changes, somewhere = changes || known && now != wanted[key], somewhere || now == wanted[key]
		}
		_, inFile := set[key]
		switch scope, why := ScopeOf(key); {
		case scope != Rolling && changes && !somewhere:
			// A value that some board has is no attempt to change the fleet: boards added later have another `founding`.
			remedy := "set it to " + boards[0].Values[key] + " as on this board"
			if key != "cluster" {
				remedy += "; to change it, run `agent join --profile FILE` on each board"
			}
			all = append(all, Objection{key, "cannot be changed for the whole fleet: " + why, remedy})
		case inFile && len(lacking) > 0 && wanted[key] != defaults()[key]:
			all = append(all, Objection{key, "the version on " + some(lacking) + " does not know this key",
				"upgrade all boards first, or leave the key out"})
		}
	}
	changed := func(key string) bool { return len(Values{key: wanted[key]}.Differences(boards)) > 0 }
	if changed("etcd.quota") && p.Etcd.Quota <= database {
		all = append(all, Objection{"etcd.quota",
			fmt.Sprintf("is not above the %d MiB of the database, so the cluster would refuse writes", (database+1<<20-1)>>20),
			"choose a larger quota, or delete keys first with `agent delete --compact PREFIX`"})
	}
	able := 0
	for _, b := range boards {
		if !profiles.Names(p.NeverVote, b.Host, b.ID) {
			able++
		}
	}
	if (changed("never_vote") || changed("voters")) && able < p.Voters && able < len(boards) {
		all = append(all, Objection{"never_vote",
			fmt.Sprintf("leaves %d of the boards that are on for %d seats", able, p.Voters),
			"name fewer boards, or lower `voters`"})
	}
	return slices.Concat(all, newFlaws(p, boards), timingObjections(p, boards))
}

// newFlaws objects to what cannot work on any board. A flaw that this board has already must not block other changes.
func newFlaws(p *profiles.Profile, boards []Board) (all []Objection) {
	var present []profiles.Flaw
	if len(boards) > 0 {
		if now, err := Ruling(p, boards[0].Values, nil).Over(p); err == nil {
			present = profiles.Flaws("", now.YAML(false))
		}
	}
	for _, f := range profiles.Flaws("", p.YAML(false)) {
		if f.Certain && !f.Service && !slices.ContainsFunc(present, func(o profiles.Flaw) bool { return o.What == f.What }) {
			all = append(all, Objection{f.Key, f.What, "choose " + f.Accepted})
		}
	}
	return all
}

// Cautions returns what is probably a mistake in the values that p changes. voters is how many the cluster has.
func Cautions(p *profiles.Profile, boards []Board, voters int) (all []string) {
	for _, d := range Of(p).Differences(boards) {
		for _, name := range map[string][]string{"never_vote": p.NeverVote, "voters_prefer": p.VotersPrefer}[d.Key] {
			if !slices.ContainsFunc(boards, func(b Board) bool { return profiles.Names([]string{name}, b.Host, b.ID) }) {
				all = append(all, fmt.Sprintf("%s: %q matches no board that is on; check its spelling", d.Key, name))
			}
		}
		if d.Key == "voters" && p.Voters < min(voters, 3) {
			all = append(all, "voters: Muster removes no voter below three; for fewer, run `agent leave` on those boards")
		}
	}
	return all
}

// Unproven returns why the health gate says nothing about a key, or "".
func Unproven(key string) string {
	switch key {
	case "voters", "voters_prefer", "never_vote":
		return "it acts only when all boards have it"
	case "discovery.seeds", "discovery.mdns":
		return "it matters only when the boards do not know each other's addresses"
	}
	return ""
}
