package control

import (
	"muster/bootstrap"
	"muster/internal/rollout"
)

// Rollout is the progress of the fleet's rollout.
type Rollout = rollout.Progress

// Edition is a settings revision, which is a numbered version of the fleet's settings that overrides the profile files.
// Number 0 means that only the profile files apply.
type Edition struct {
	Number int64             `json:"number"`
	Values map[string]string `json:"values"` // YAML values, by keys such as "etcd.quota"
}

// Editions has the settings revision that all boards should run, and the one before it.
type Editions struct {
	Desired  Edition `json:"desired"`
	Previous Edition `json:"previous"`
	Newest   string  `json:"newest"` // the ID of the last requested revision, even if it has failed
	// Restored has the settings that this board would use after a rollback. They are those of Previous, together with
	// the edits of its profile file that had overridden them.
	Restored map[string]string `json:"restored,omitempty"`
}

// EditionRequest is a request to roll out a new settings revision.
type EditionRequest struct {
	Values map[string]string `json:"values"` // if empty, only the profile files apply again
	After  string            `json:"after"`  // the Editions.Newest on which the request is based
	// Back rolls each board back to the settings that it used under Editions.Previous.
	Back bool `json:"back,omitempty"`
}

// Resumption is a request to release the lock of a halted rollout.
type Resumption struct {
	Cancel bool `json:"cancel"` // stop the change, instead of continuing with the next board
}

// QuotaNeeded returns the largest [bootstrap.Database.QuotaNeeded] among the members, or 0 if none has reported its
// database.
func (s Status) QuotaNeeded(headroom bool) (size int64) {
	for _, m := range s.Members {
		var d bootstrap.Database
		if m.DBSize != nil {
			d.Size = *m.DBSize
		}
		if m.DBInUse != nil {
			d.InUse = *m.DBInUse
		}
		size = max(size, d.QuotaNeeded(headroom))
	}
	return size
}
