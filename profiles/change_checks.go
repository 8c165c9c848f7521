package profiles

import (
	"fmt"
	"slices"

	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/settings"
)

// Objections checks a profile that is to become an edition. set has the keys that its file sets, and database is the
// size of the largest member's database.
func (p *Profile) Objections(set map[string]int, boards []settings.Board, database int64) (all []settings.Objection) {
	wanted := p.Settings()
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
		switch scope, why := settings.ScopeOf(key); {
		case scope != settings.Rolling && changes && !somewhere:
			// A value that some board has is no attempt to change the fleet: boards added later have another
			// `founding`.
			remedy := problem.KeepFixedValue.Remedy(boards[0].Values[key])
			if key == "cluster" {
				remedy = problem.KeepClusterName.Remedy(boards[0].Values[key])
			}
			all = append(all, settings.Objection{Key: key, Why: "cannot be rolled out: " + why,
				Remedy: remedy})
		case inFile && len(lacking) > 0 && wanted[key] != defaultSettings()[key]:
			all = append(all, settings.Objection{Key: key,
				Why:    "the Muster version on " + settings.Some(lacking) + " does not support this key",
				Remedy: problem.KeyTooNew.Remedy()})
		}
	}
	changed := func(key string) bool { return len(settings.Values{key: wanted[key]}.Differences(boards)) > 0 }
	// Under `heal.space: order` the file has no headroom above the quota.
	if (changed("etcd.quota") || changed("heal.space") && p.Heal.SpaceByOrder) && p.Etcd.Quota <= database {
		all = append(all, settings.Objection{Key: "etcd.quota",
			Why: fmt.Sprintf("must be larger than the database (%d MiB), or the cluster would refuse writes",
				(database+1<<20-1)>>20),
			Remedy: problem.QuotaBelowData.Remedy()})
	}
	able := 0
	for _, b := range boards {
		if !Names(p.NeverVote, b.Host, b.ID) {
			able++
		}
	}
	if (changed("never_vote") || changed("voters")) && able < p.Voters && able < len(boards) {
		all = append(all, settings.Objection{Key: "never_vote",
			Why:    fmt.Sprintf("allows only %d of the online boards to vote, but the cluster needs %s", able, plain.Count(p.Voters, "voter")),
			Remedy: problem.SeatsLeftEmpty.Remedy()})
	}
	return slices.Concat(all, newFlaws(p, boards), settings.TimingObjections(wanted, boards))
}

// newFlaws objects to what cannot work on any board. A flaw that this board has already must not block other changes.
func newFlaws(p *Profile, boards []settings.Board) (all []settings.Objection) {
	var present []Flaw
	if len(boards) > 0 {
		if now, err := p.Overlaid(p.Ruling(boards[0].Values, nil)); err == nil {
			present = Flaws("", now.render(false))
		}
	}
	for _, f := range Flaws("", p.render(false)) {
		// A board without the service could use such a backup.to, but on all others it would end the external copies.
		endsCopies := f.Key == "backup.to" && below(p.Backup.To, slices.Concat(homes, serviceOwn)...)
		if (f.Certain && !f.Service || endsCopies) &&
			!slices.ContainsFunc(present, func(o Flaw) bool { return o.What == f.What }) {
			all = append(all, settings.Objection{Key: f.Key, Why: f.What,
				Remedy: problem.ValueFlawed.Remedy(f.Accepted)})
		}
	}
	return all
}

// Caution is what is probably a mistake in the value of a key.
type Caution struct{ Key, Text string }

func (c Caution) String() string { return c.Key + ": " + c.Text }

// Cautions returns what is probably a mistake in the values that p changes. voters is how many the cluster has.
func (p *Profile) Cautions(boards []settings.Board, voters int) (all []Caution) {
	lists := map[string][]string{"never_vote": p.NeverVote, "voters_prefer": p.VotersPrefer}
	for _, z := range p.Zones {
		lists["zones"] = append(lists["zones"], z.Boards...)
	}
	for _, d := range p.Settings().Differences(boards) {
		for _, name := range lists[d.Key] {
			if !slices.ContainsFunc(boards, func(b settings.Board) bool { return Names([]string{name}, b.Host, b.ID) }) {
				all = append(all, Caution{d.Key, fmt.Sprintf("%q does not match any online board. Check its spelling", name)})
			}
		}
		if d.Key == "zones" {
			all = append(all, p.zoneCautions(boards)...)
		}
		if d.Key == "voters" && p.Voters < min(voters, 3) {
			all = append(all, Caution{d.Key, "Muster does not shrink a cluster below three voters automatically. To " +
				"have fewer, run `agent leave` on the voters that you want to remove"})
		}
	}
	return all
}
