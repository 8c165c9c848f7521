package problem

import "errors"

// advisedError is a failure, as opposed to a refusal, that has a remedy.
type advisedError struct {
	fault  error
	remedy Remedy
}

func (e advisedError) Error() string { return e.fault.Error() + "; " + e.remedy.String() }
func (e advisedError) Unwrap() error { return e.fault }

// For adds the remedy to an error. The error's text ends with the remedy, for logs and for older versions. The control
// socket and the command line get the steps back with [RemedyOf].
func (r Remedy) For(fault error) error {
	if fault == nil || r.steps == (Steps{}) {
		return fault
	}
	return advisedError{fault, r}
}

// RemedyOf returns the remedy that [Remedy.For] has put into err's chain, or no remedy.
func RemedyOf(err error) Remedy {
	e, _ := errors.AsType[advisedError](err)
	return e.remedy
}
