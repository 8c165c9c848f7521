package bootstrap

import (
	"cmp"
	"slices"

	"muster/internal/problem"
)

// Respondent is a board that has answered when all boards were asked for their log positions.
type Respondent struct {
	ID, Name       string
	Voter, Standby bool
}

// SourceChoice says which board is to carry out an operator's recovery, and what that board is asked to do.
type SourceChoice struct {
	Board string // the ID of that board
	Name  string // its name, as far as the ranking of the sources has it
	// Succession is the request for that board. Its From is the snapshot, or "" for the board's own data.
	Succession Succession
	// Refusal is set if a newer source stands in the way. The board must then only check the request. Any reason that
	// it finds against a recovery is shown instead of Refusal, because the operator has to deal with that first.
	Refusal problem.Problem
}

// ChooseSource picks the source of a recovery. from is the operator's --from: a snapshot, the name or ID of a board, or
// "" for the newest source. s.Succession has the boards that are gone and the survivors' positions. respondents starts
// with this board.
func ChooseSource(s State, from string, respondents []Respondent) SourceChoice {
	c := SourceChoice{Succession: s.Succession}
	var source Source
	here := Source{Board: respondents[0].ID, Snapshot: from}
	named := slices.IndexFunc(respondents, func(r Respondent) bool { return from == r.Name || from == r.ID })
	switch {
	case from == "":
		if source = newestSource(s); source.Kind == 0 {
			source.Board = explainerOfNoSource(respondents)
			break
		}
		// After a refusal, the board's check must not find the same obstacle and report it in its own words.
		c.Refusal = newerSourceRefusal(s, source)
		c.Succession.Chosen = c.Refusal.ID != ""
		c.Succession.Unnamed = c.Refusal.ID == "" && source.Snapshot != ""
	case named >= 0:
		source = memberSource(s, respondents[named].ID)
		c.Succession.Chosen = true
	case slices.ContainsFunc(s.Kept, func(k KeptSnapshot) bool { return k.Name == from }):
		source = here
	default:
		// If no board has announced a snapshot of this name, this board reports that it has none.
		source = cmp.Or(snapshotElsewhere(s, from), here)
	}
	c.Board, c.Name, c.Succession.From = source.Board, source.Name, source.Snapshot
	return c
}

// explainerOfNoSource returns the board that can tell the operator why there is no source. No board offers its data
// while the cluster works. A voter can say so, but a standby only knows that it has no data.
func explainerOfNoSource(respondents []Respondent) string {
	voter := slices.IndexFunc(respondents, func(r Respondent) bool { return r.Voter })
	if respondents[0].Standby && voter >= 0 {
		return respondents[voter].ID
	}
	return respondents[0].ID
}
