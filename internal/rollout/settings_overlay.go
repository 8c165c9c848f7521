package rollout

import (
	"strings"
)

// Overlay is a settings revision as it applies on top of one board's profile file.
type Overlay struct {
	Edition Edition `json:"edition"`
	// Base has the values of the profile file at the time when the board applied the revision. A key that is changed in
	// the file after that overrides the revision.
	Base string `json:"base"`
	// Before is the overlay that this one has replaced. A rollback restores it, and with it the edits of the file that
	// had overridden it.
	Before Layer `json:"before,omitzero"`
}

// Layer is an Overlay without its predecessor.
type Layer struct {
	Edition Edition `json:"edition"`
	Base    string  `json:"base"`
}

func (o Overlay) layer() Layer { return Layer{o.Edition, o.Base} }

// BackKey is a key in the text of a settings revision that `agent profile back` has created. Its value is the Change.ID
// of the earlier revision that it repeats. The revisions in rollout.json have it there, and not in a field of Edition.
const BackKey = "back_to"

// repeats returns the value of BackKey, or "" if the revision does not have that key.
func (e Edition) repeats() string {
	_, rest, _ := strings.Cut("\n"+e.Text, "\n"+BackKey+": ")
	id, _, _ := strings.Cut(rest, "\n")
	return id
}

// Fresh reports whether a settings revision is still being rolled out, and is not a rollback to values that the boards
// have used before.
func (e Edition) Fresh() bool { return e.ID != "" && e.State == Open && e.repeats() == "" }

// OverlayOf returns how a settings revision would apply on top of a profile file with the given values. A new revision
// overrides the whole file. If the board returns to an earlier revision, the edits of the file that had overridden it
// do so again.
func (r Record) OverlayOf(e Edition, file string) Overlay {
	for _, l := range []Layer{r.Applied.layer(), r.Applied.Before} {
		if id := originalID(l.Edition.Change().ID); id == originalID(e.Change().ID) || id == originalID(e.repeats()) {
			e.Text = l.Edition.Text
			return Overlay{Edition: e, Base: l.Base}
		}
	}
	return Overlay{Edition: e, Base: file}
}

// Declined is a settings revision that the fleet is using, but that has failed on this board alone. The board tries it
// again in the journal's next round.
type Declined struct {
	Change Change `json:"change"`
	Round  int64  `json:"round"`
	Why    string `json:"why"`
}

// InForce returns the settings revision that the agent should start with. Call it on the result of Started.
func (r Record) InForce() Overlay {
	if r.Trial.Change.Kind == Settings && r.Trial.Phase == Checking {
		return r.Trial.Overlay
	}
	return r.Applied
}

// Declines reports whether the desired settings revision has failed on this board in the current round.
func (r Record) Declines() bool {
	return r.Declined.Change.ID == r.Journal.Desired().Change().ID && r.Declined.Round == r.Journal.Round
}

// Behind reports whether this board still has to try the desired settings revision.
func (r Record) Behind() bool { return r.Applied.Edition.ID != r.Journal.Desired().ID && !r.Declines() }

// WithApplied returns the record after the board has passed the health check with a settings revision.
func (r Record) WithApplied(o Overlay) Record {
	// A rollback leads to the previous revision in the journal. So the revision that the board has used until now does
	// not become the rollback's target if it has failed in the meantime.
	if o.Before = r.Applied.Before; o.Edition.ID != r.Applied.Edition.ID && r.Journal.stands(r.Applied.Edition) {
		o.Before = r.Applied.layer()
	}
	r.Applied = o
	return r
}

// stands reports whether the fleet is using a settings revision, or can roll back to it.
func (j Journal) stands(e Edition) bool { return e.ID == j.Desired().ID || e.ID == j.Previous().ID }
