package problem

import (
	"cmp"
	"strings"
)

// Problem is one occurrence of a kind, from its detection to the screen. The zero value is no problem.
type Problem struct {
	ID     string
	Grade  Grade
	Scope  Scope
	Brief  string // as in [Kind]
	Board  string // the ID of the board at fault; "" if that is the reporting board, several boards, or unknown
	Fault  string // what is wrong, without the remedy; a warning is logged whenever it changes, so it has no elapsed times
	Keys   string // the profile's keys that it is about, parted by spaces
	Remedy Remedy

	Precaution bool // as in [Kind]
}

// Found returns an occurrence with the usual remedy, whose placeholders take the values. An empty fault is no problem.
func (k *Kind) Found(fault string, values ...string) Problem {
	if fault == "" {
		return Problem{}
	}
	return Problem{ID: k.ID, Grade: k.Grade, Scope: k.Scope, Brief: k.Brief, Fault: fault, Precaution: k.Precaution,
		Remedy: Remedy{Steps: k.template.fill(values)}}
}

// Fine returns the result of a check that has found nothing wrong.
func (k *Kind) Fine(text string) Problem {
	return Problem{ID: k.ID, Grade: Fine, Scope: k.Scope, Fault: text}
}

// Because replaces the usual remedy with that of a cause.
func (p Problem) Because(r Remedy) Problem {
	if p.ID != "" {
		p.Remedy, p.Grade = r, cmp.Or(r.grade, p.Grade)
	}
	return p
}

// Else returns the problem, or the other one if there is none.
func (p Problem) Else(other Problem) Problem {
	if p.ID == "" {
		return other
	}
	return p
}

// Then appends a further remedy to the usual one.
func (p Problem) Then(r Remedy) Problem { return p.Because(p.Remedy.Then(r)) }

// Or appends an alternative to the usual remedy.
func (p Problem) Or(r Remedy) Problem { return p.Because(p.Remedy.Or(r)) }

// Briefly replaces the kind's short clause with one that names the boards.
func (p Problem) Briefly(clause string) Problem {
	if p.ID != "" {
		p.Brief = clause
	}
	return p
}

// On names the board at fault by its ID. The steps with the tag [There] are taken on that board.
func (p Problem) On(board string) Problem {
	if p.ID != "" {
		p.Board, p.Remedy = board, p.Remedy.At(board)
	}
	return p
}

// At is [Remedy.At] for the problem's remedy.
func (p Problem) At(boards ...string) Problem { return p.Because(p.Remedy.At(boards...)) }

// ReportedBy begins the fault with the names of the boards that have it, and assigns the steps to them.
// It is for output only, because it puts names where other code expects IDs.
func (p Problem) ReportedBy(names ...string) Problem {
	p.Fault, p.Remedy = strings.Join(names, ", ")+": "+p.Fault, p.Remedy.At(names...).From(names...)
	if len(names) == 1 {
		p.Board = names[0]
	}
	return p
}

// About names the profile's keys that the problem is about.
func (p Problem) About(keys ...string) Problem {
	if p.ID != "" {
		p.Keys = strings.Join(keys, " ")
	}
	return p
}

// Text returns the fault and the remedy as one sentence.
func (p Problem) Text() string {
	if len(p.Remedy.Steps) == 0 {
		return p.Fault
	}
	return p.Fault + "; " + p.Remedy.String()
}
