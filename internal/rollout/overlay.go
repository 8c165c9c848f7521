package rollout

// Overlay is an edition as it lies over one board's profile file.
type Overlay struct {
	Edition Edition `json:"edition"`
	// Base is the file's values when the board took the edition. A key that is changed in the file afterwards wins.
	Base string `json:"base"`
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
	Base      string // see Overlay
	Unchanged bool   // the board runs with those values already
	Problem   string // why the result is no valid profile; else ""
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
	r.Applied = o
	return r
}

// desiredOverlay returns the desired edition as it would lie over this board's file.
func (f Facts) desiredOverlay() Overlay {
	return Overlay{Edition: f.Record.Journal.Desired(), Base: f.Fit.Base}
}

// settleEdition takes or declines the desired edition where that needs no trial.
func (f Facts) settleEdition() (d Decision, settled bool) {
	r, desired := f.Record, f.Record.Journal.Desired()
	switch {
	case r.Trial.Phase != "" || !r.behind() || f.Fit.Edition != desired.Change().ID:
		return Decision{}, false
	case f.Fit.Problem != "":
		r.Declined = Declined{Change: desired.Change(), Round: r.Journal.Round, Why: f.Fit.Problem}
	case f.Fit.Unchanged:
		r = r.withApplied(f.desiredOverlay())
	default:
		return Decision{}, false
	}
	return Decision{Store: &r}, true
}
