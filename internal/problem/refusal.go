package problem

import "errors"

// refusal enters a kind for the refusals of one request.
func refusal(request string) *Kind { return define(Refusal, Kind{ID: request, Grade: Weak}) }

// RequestRefused is the kind of the usual refusal. Its cause, if it has one, tells the reason.
var RequestRefused = refusal("order")

// Refuses returns the refusal of a request for this cause, whose placeholders take the values.
func (c *Cause) Refuses(fault string, values ...string) Problem {
	return RequestRefused.Found(fault).Because(c.Remedy(values...))
}

// ErrRefused is in the chain of every refusal.
var ErrRefused = errors.New("refused")

// refusedError is used by pointer, so that errors stay comparable.
type refusedError struct{ Problem }

func (e *refusedError) Error() string { return ErrRefused.Error() + ": " + e.Text() }
func (*refusedError) Unwrap() error   { return ErrRefused }

// Err returns a refusal as an error that wraps [ErrRefused]; nil for no problem. The control socket and the command
// line get the fields back with [Refused].
func (p Problem) Err() error {
	if p.ID == "" {
		return nil
	}
	return &refusedError{p}
}

// Refused returns the refusal in err's chain, or no problem.
func Refused(err error) Problem {
	if e, ok := errors.AsType[*refusedError](err); ok {
		return e.Problem
	}
	return Problem{}
}
