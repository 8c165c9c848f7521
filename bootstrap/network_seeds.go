package bootstrap

import (
	"fmt"
	"slices"
	"strings"

	"muster/internal/problem"
)

// FailedSeed is a seed of the profile that led to no board at the last attempt.
type FailedSeed struct {
	Seed string `json:"Seed"`
	Why  string `json:"Why"` // can follow the seed in a sentence
}

// SeedWords describes failed seeds in one clause, or returns "". Seeds that fail alike are named together.
func SeedWords(failed []FailedSeed) string {
	var reasons, clauses []string
	seeds := map[string][]string{}
	for _, f := range failed {
		if seeds[f.Why] == nil {
			reasons = append(reasons, f.Why)
		}
		seeds[f.Why] = append(seeds[f.Why], f.Seed)
	}
	for _, why := range reasons {
		subject := "seed"
		if len(seeds[why]) > 1 {
			subject = "each of the seeds"
		}
		clauses = append(clauses, fmt.Sprintf("%s %s %s", subject, someOf(seeds[why]), why))
	}
	return strings.Join(clauses, ", and ")
}

// withSeeds names the failed seeds, and the IP version, in the decision of a board that still looks for its fleet. They
// are no warning: a fleet that has found itself needs no seed.
func withSeeds(s State, a Action) Action {
	if strings.Contains(s.Self.Address, ":") && !slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive }) {
		a.Why += ". This board uses IPv6, and cannot join boards that use IPv4"
	}
	words := SeedWords(s.FailedSeeds)
	if words == "" {
		return a
	}
	a.Why += nextSentence(words)
	if a.Hint.String() == "" {
		a = a.advise(problem.SeedsFail.Remedy())
	}
	return a
}
