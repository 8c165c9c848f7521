package control

import (
	"fmt"
	"time"
)

// Moment is a revision in the cluster's history that can still be read.
type Moment struct {
	Revision int64 `json:"revision"`
	// Ago is how long ago the board last saw the cluster at this revision. It is nil if the board has no record of
	// that.
	Ago *time.Duration `json:"ago"`
}

// MomentQuery asks whether a revision can still be read. If Revision is 0, it asks for the latest revision that is known
// to be at least as old as Ago.
type MomentQuery struct {
	Revision int64
	Ago      time.Duration
}

// Source describes the data that the keys are restored from, for use in messages.
func (r Restoring) Source() string {
	switch {
	case r.FromHistory():
		return fmt.Sprintf("revision %d", r.Revision)
	case r.Revision > 0:
		return fmt.Sprintf("revision %d of %s", r.Revision, r.From)
	}
	return r.From
}

// FromHistory reports whether the keys are restored from the running cluster's own history.
func (r Restoring) FromHistory() bool { return r.Revision > 0 && r.From == "" }
