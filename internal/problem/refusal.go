package problem

import (
	"errors"
	"strings"
)

// refusal enters a kind for the refusals of one order.
func refusal(order string) *Kind { return define(Refusal, Kind{ID: order, Grade: Weak}) }

// OrderRefused is the kind of the usual refusal. Its cause, if it has one, tells the reason.
var OrderRefused = refusal("order")

// Refuses returns the refusal of an order for this cause, whose placeholders take the values.
func (c *Cause) Refuses(fault string, values ...string) Problem {
	return OrderRefused.Found(fault).Because(c.Remedy(values...))
}

// ErrRefused is in the chain of every refusal.
var ErrRefused = errors.New("refused")

type refusedError struct{ Problem }

func (e refusedError) Error() string { return ErrRefused.Error() + ": " + e.Text() }
func (refusedError) Unwrap() error   { return ErrRefused }

// Err returns a refusal as an error that wraps [ErrRefused]; nil for no problem. The control socket and the command
// line get the fields back with [Refused].
func (p Problem) Err() error {
	if p.ID == "" {
		return nil
	}
	return refusedError{p}
}

// Refused returns the refusal in err's chain, or no problem.
func Refused(err error) Problem {
	e, _ := errors.AsType[refusedError](err)
	return e.Problem
}

// Fields is a problem as it travels beside its sentence, which older versions read.
type Fields struct {
	ID     string   `json:"id"`
	Grade  Grade    `json:"grade"`
	Board  string   `json:"board,omitempty"`
	Cause  string   `json:"cause,omitempty"`
	Remedy []string `json:"remedy,omitempty"` // the texts of Steps, which is all that 0.3.0 sends and reads
	Steps  Steps    `json:"steps,omitzero"`
}

// Fields returns the part of the problem that its sentence does not tell; nil for no problem.
func (p Problem) Fields() *Fields {
	if p.ID == "" {
		return nil
	}
	return &Fields{ID: p.ID, Grade: p.Grade, Board: p.Board, Cause: p.Remedy.cause, Remedy: p.Remedy.steps.Lines(),
		Steps: p.Remedy.steps}
}

// Refusal puts a refusal together again from its sentence and its fields, which are nil if an older version sent it.
func (f *Fields) Refusal(text string) Problem {
	if f == nil || f.ID == "" || text == "" {
		return OrderRefused.Found(text)
	}
	r := Received(f.Cause, strings.Join(f.Remedy, "; "), f.Steps)
	fault, _ := strings.CutSuffix(text, "; "+r.String())
	return Problem{ID: f.ID, Grade: f.Grade, Scope: OfBoard, Board: f.Board, Fault: fault, Remedy: r}
}
