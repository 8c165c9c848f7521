package control

import (
	"cmp"
	"slices"

	"muster/internal/older"
	"muster/internal/problem"
)

// Boards that run 0.2.0 or older describe problems only in sentences, without structured fields. They also drop those
// fields from the reports that they pass on. This file reconstructs the fields from the sentences.

// Completed returns the reports with the fields that older boards leave out filled in. It does not change a field that
// is already set.
func (r Reports) Completed() Reports {
	known := r.known()
	r.Outage = r.Outage.completed()
	r.Boards = slices.Clone(r.Boards)
	for i := range r.Boards {
		b := &r.Boards[i]
		b.Warnings = slices.Clone(b.Warnings)
		for j, w := range b.Warnings {
			b.Warnings[j] = w.completed(known)
		}
		if len(b.StrangersAt) != len(b.Strangers) {
			b.StrangersAt = nil
			for _, text := range b.Strangers {
				b.StrangersAt = append(b.StrangersAt, older.Address(text))
			}
		}
		if len(b.NotVotingBoards) != len(b.NotVoting) {
			b.NotVotingBoards = nil
			for _, text := range b.NotVoting {
				b.NotVotingBoards = append(b.NotVotingBoards, older.NotVoting(text, known))
			}
		}
	}
	return r
}

// completed returns a copy of the outage, with LastResort extracted from its hint.
func (o *Outage) completed() *Outage {
	if o == nil || o.Cause != OutageVoters || o.LastResort != "" {
		return o
	}
	whole := *o
	whole.LastResort = older.LastResort(o.Hint)
	return &whole
}

// completed returns the warning with the fields that can be derived from its ID and text. A warning whose ID is not in
// this version's catalogue gets the grade broken.
func (w Warning) completed(known older.BoardIDs) Warning {
	if w.Grade != "" {
		return w
	}
	w.Grade, w.Scope = problem.Broken, problem.OfBoard
	if kind := problem.Lookup(problem.Warning, w.ID); kind != nil {
		w.Grade, w.Scope = kind.Grade, kind.Scope
	}
	f := older.Warning(w.ID, w.Text, known)
	w.Fault, w.Remedy = f.Fault, f.Remedy
	w.Board, w.Cause, w.Keys = cmp.Or(w.Board, f.Board), cmp.Or(w.Cause, f.Cause), cmp.Or(w.Keys, f.Keys)
	return w
}

// known maps the names of the boards in the reports to their IDs. If an older agent does not give an ID, the name is
// used instead.
func (r Reports) known() older.BoardIDs {
	ids := older.BoardIDs{}
	for _, name := range slices.Concat(r.Gone, r.Silent) {
		ids[name] = name
	}
	for _, b := range r.Boards {
		ids[b.Name] = b.Board
	}
	for _, b := range r.Listed {
		ids[b.Name] = b.Board
	}
	return ids
}
