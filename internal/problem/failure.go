package problem

import (
	"errors"
	"strings"
)

// advisedError is a failure, as opposed to a refusal, that has a remedy. It is used by pointer, so that errors stay
// comparable.
type advisedError struct {
	fault  error
	remedy Remedy
}

func (e *advisedError) Error() string { return e.fault.Error() + "; " + e.remedy.String() }
func (e *advisedError) Unwrap() error { return e.fault }

// For adds the remedy to an error. The error's text ends with the remedy, for logs. The control socket and the command
// line get the steps back with [Of].
func (r Remedy) For(fault error) error {
	if fault == nil || len(r.Steps) == 0 {
		return fault
	}
	return &advisedError{fault, r}
}

// Err returns an error with this cause's remedy, whose placeholders take the values.
func (c *Cause) Err(fault string, values ...string) error {
	return c.Remedy(values...).For(errors.New(fault))
}

// Of parts an error into its fault and the remedy, if any, of the failure or refusal in its chain.
func Of(err error) Problem {
	remedy := Refused(err).Remedy
	if e, ok := errors.AsType[*advisedError](err); ok {
		remedy = e.remedy
	}
	if len(remedy.Steps) == 0 {
		return Problem{Fault: err.Error()}
	}
	return Problem{Fault: strings.ReplaceAll(err.Error(), "; "+remedy.String(), ""), Remedy: remedy}
}
