package rollout

import (
	"strings"
)

// Overlay is an edition as it lies over one board's profile file.
type Overlay struct {
	Edition Edition `json:"edition"`
	// Base is the file's values when the board took the edition. A key that is changed in the file afterwards wins.
	Base string `json:"base"`
	// Before is what this overlay has replaced. Going back restores it, and so the edits of the file that won over it.
	Before Layer `json:"before,omitzero"`
}

// Layer is an Overlay without its past.
type Layer struct {
	Edition Edition `json:"edition"`
	Base    string  `json:"base"`
}

func (o Overlay) layer() Layer { return Layer{o.Edition, o.Base} }

// BackKey is a line in the text of an edition that `agent profile back` has made. Its value is the Change.ID of the
// edition that it repeats. Older versions pass the text on and ignore the line; a field of Edition they would drop.
const BackKey = "back_to"

// repeats returns the value of BackKey, or "".
func (e Edition) repeats() string {
	_, rest, _ := strings.Cut("\n"+e.Text, "\n"+BackKey+": ")
	id, _, _ := strings.Cut(rest, "\n")
	return id
}

// Fresh reports whether an edition brings values that no board had to run before.
func (e Edition) Fresh() bool { return e.ID != "" && e.State == Open && e.repeats() == "" }

// OverlayOf returns an edition as it would lie over a file with these values. A new edition overrides all of the file.
// One that the board returns to lies as it did.
func (r Record) OverlayOf(e Edition, file string) Overlay {
	for _, l := range []Layer{r.Applied.layer(), r.Applied.Before} {
		if id := l.Edition.Change().ID; id == e.Change().ID || id == e.repeats() {
			e.Text = l.Edition.Text
			return Overlay{Edition: e, Base: l.Base}
		}
	}
	return Overlay{Edition: e, Base: file}
}

// Declined is an edition that the fleet runs and that failed on this board alone. It is tried again in the next round.
type Declined struct {
	Change Change `json:"change"`
	Round  int64  `json:"round"`
	Why    string `json:"why"`
}

// InForce returns the edition that an agent starts with, after Started.
func (r Record) InForce() Overlay {
	if r.Trial.Change.Kind == Settings && r.Trial.Phase == Checking {
		return r.Trial.Overlay
	}
	return r.Applied
}

// Declines reports whether the desired edition has failed on this board.
func (r Record) Declines() bool {
	return r.Declined.Change.ID == r.Journal.Desired().Change().ID && r.Declined.Round == r.Journal.Round
}

// Behind reports whether this board has yet to try the desired edition.
func (r Record) Behind() bool { return r.Applied.Edition.ID != r.Journal.Desired().ID && !r.Declines() }

// WithApplied returns the record of a board that has passed an edition.
func (r Record) WithApplied(o Overlay) Record {
	// The way back leads to the edition before in the journal. One that has failed since is not that.
	if o.Before = r.Applied.Before; o.Edition.ID != r.Applied.Edition.ID && r.Journal.stands(r.Applied.Edition) {
		o.Before = r.Applied.layer()
	}
	r.Applied = o
	return r
}

// stands reports whether the fleet runs an edition or can go back to it.
func (j Journal) stands(e Edition) bool { return e.ID == j.Desired().ID || e.ID == j.Previous().ID }
