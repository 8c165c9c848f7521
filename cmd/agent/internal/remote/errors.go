package remote

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/via"
)

// NotFoundError says that no board of the fleet answers. It matches control.ErrNoAgent.
type NotFoundError struct {
	Via     string // the ssh host behind which the boards were searched; "": none
	cluster string
	why     []error
}

// reasonsShown keeps the error of a large fleet to a line or two.
const reasonsShown = 3

// notFound names a wrong secret rather than the boards that are silent besides: waiting would not help.
func (f *Fleet) notFound(why []error) error {
	if i := slices.IndexFunc(why, func(err error) bool { return errors.Is(err, ErrSecret) }); i >= 0 {
		return why[i]
	}
	if broken := routeFailure(why); broken != nil {
		return routeError{broken}
	}
	return &NotFoundError{f.Via(), f.profile.Cluster, why}
}

// routeFailure returns the failure of the ssh host, if that explains why no board has answered. A host may forbid some
// addresses and allow others.
func routeFailure(why []error) (forbidden *via.Error) {
	allowed := false
	for _, err := range why {
		broken, ok := errors.AsType[*via.Error](err)
		if ok && broken.Kind != via.ErrForbidden {
			return broken
		}
		forbidden, allowed = broken, allowed || !ok
	}
	if allowed {
		return nil
	}
	return forbidden
}

func (e *NotFoundError) Error() string {
	if e.Via != "" {
		return fmt.Sprintf("logged in to %s, but cannot reach any board of cluster %s from there: %s", e.Via, e.cluster,
			e.reasons())
	}
	return fmt.Sprintf("cannot reach any board of cluster %s: %s", e.cluster, e.reasons())
}

func (e *NotFoundError) reasons() string {
	var why []string
	for _, err := range e.why {
		if !slices.Contains(why, err.Error()) {
			why = append(why, err.Error())
		}
	}
	if len(why) == 0 {
		why = []string{"no board's address is known, and the profile has no seeds and turns mDNS off"}
	}
	if more := len(why) - reasonsShown; more > 0 {
		why = append(why[:reasonsShown], fmt.Sprintf("%d more failed", more))
	}
	return strings.Join(why, "; ")
}

func (e *NotFoundError) Unwrap() []error { return append([]error{control.ErrNoAgent}, e.why...) }

// StandInError says that a board does not answer, and that no other can take its place. It matches control.ErrNoAgent.
type StandInError struct{ Meant string }

func (e *StandInError) Error() string {
	return e.Meant + " does not respond, and no other board can run this command for it. Nothing was sent"
}

func (e *StandInError) Unwrap() error { return control.ErrNoAgent }
