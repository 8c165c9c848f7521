package rollout

import (
	"fmt"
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

// Fit says what Journal.Desired would make of this board's profile.
type Fit struct {
	Edition   string // its ID
	Base      string // the file's values
	Unchanged bool   // the board runs with those values already
	Problem   string // why the result is no valid profile; else ""
	Quota     int64  // its quota, if that is lower than the present one; else 0

	Finished        string // Change.ID of Journal.Finished
	FinishedProblem string // as Problem
	Stale           bool   // the agent runs with other values than those of Record.InForce
}

// InForce returns the edition that an agent starts with, after Started.
func (r Record) InForce() Overlay {
	if r.Trial.Change.Kind == Settings && r.Trial.Phase == Checking {
		return r.Trial.Overlay
	}
	return r.Applied
}

// declines reports whether the desired edition has failed on this board.
func (r Record) declines() bool {
	return r.Declined.Change.ID == r.Journal.Desired().Change().ID && r.Declined.Round == r.Journal.Round
}

// behind reports whether this board has yet to try the desired edition.
func (r Record) behind() bool { return r.Applied.Edition.ID != r.Journal.Desired().ID && !r.declines() }

// withApplied returns the record of a board that has passed an edition.
func (r Record) withApplied(o Overlay) Record {
	// The way back leads to the edition before in the journal. One that has failed since is not that.
	if o.Before = r.Applied.Before; o.Edition.ID != r.Applied.Edition.ID && r.Journal.stands(r.Applied.Edition) {
		o.Before = r.Applied.layer()
	}
	r.Applied = o
	return r
}

// stands reports whether the fleet runs an edition or can go back to it.
func (j Journal) stands(e Edition) bool { return e.ID == j.Desired().ID || e.ID == j.Previous().ID }

// desiredOverlay returns the desired edition as it would lie over this board's file.
func (f Facts) desiredOverlay() Overlay {
	return f.Record.OverlayOf(f.Record.Journal.Desired(), f.Fit.Base)
}

// settleEdition takes or declines the desired edition where that needs no trial.
func (f Facts) settleEdition() (d Decision, settled bool) {
	if d, settled := f.prepareForSeat(); settled {
		return d, true
	}
	r, desired := f.Record, f.Record.Journal.Desired()
	switch {
	case r.Trial.Phase != "" || !r.behind() || f.Fit.Edition != desired.Change().ID:
		return Decision{}, false
	case f.Fit.Problem != "":
		r.Declined = Declined{Change: desired.Change(), Round: r.Journal.Round, Why: f.Fit.Problem}
	case f.Fit.Quota > 0 && f.Fit.Quota <= f.State.Space.Size && r.Journal.Newest().State != Failed:
		// The board that took the order did not know this board's file. And the gate passes without a write.
		r.Declined = Declined{Change: desired.Change(), Round: r.Journal.Round, Why: fmt.Sprintf(
			"`etcd.quota` would be %d MiB here, which is not above the size of the database", f.Fit.Quota>>20)}
	case f.Fit.Unchanged:
		r = r.withApplied(f.desiredOverlay())
	default:
		return Decision{}, false
	}
	return Decision{Store: &r}, true
}
