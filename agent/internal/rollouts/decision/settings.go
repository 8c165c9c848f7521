package decision

import (
	"fmt"
	"slices"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// Fit says what Journal.Desired would make of this board's profile.
type Fit struct {
	Edition   string // its ID
	Base      string // the file's values
	Unchanged bool   // the board runs with those values already
	Problem   string // why the result is no valid profile; else ""
	Quota     int64  // its quota, if that is lower than the present one; else 0
	Raises    bool   // its quota is higher than that of Record.Applied

	Former  int64           // the quota of Record.Applied, if that is lower than the present one; else 0
	Widened rollout.Overlay // Record.Applied with the present quota in place of Former

	Finished        string // Change.ID of Journal.Finished
	FinishedProblem string // as Problem
	Stale           bool   // the agent runs with other values than those of Record.InForce
	Running         int64  // the quota that the agent runs with
}

// desiredOverlay returns the desired edition as it would lie over this board's file.
func (f Facts) desiredOverlay() rollout.Overlay {
	return f.Record.OverlayOf(f.Record.Journal.Desired(), f.Fit.Base)
}

// outgrown reports whether the database is known to fill a quota, with which a member would stop all writes.
func (f Facts) outgrown(quota int64) bool {
	d := f.State.Space.Database
	if f.unseated() {
		d = f.Database
	}
	return quota > 0 && quota <= d.QuotaNeeded(!f.State.Want.SpaceByOrder)
}

// needsItsQuota reports whether a voter that is about to go back would stop all writes with its former quota. It keeps
// the present one only while its member serves, which shows that the quota is not the fault.
func (f Facts) needsItsQuota() bool {
	t := f.Record.Trial
	return t.Change.Kind == rollout.Settings && !t.Undone && f.serves() && !f.full() && f.outgrown(f.Fit.Former)
}

// mayNeedItsQuota is needsItsQuota for a voter that is cut off, and so cannot know the size. The data can have outgrown
// the former quota unless another voter still has that.
func (f Facts) mayNeedItsQuota() bool {
	s := f.State
	works := s.Etcd.Proc == bootstrap.ProcRunning && s.Space.Quota > f.Fit.Former && f.EtcdCrashes == 0
	return f.Fit.Former > 0 && works && !f.serves() && !f.full() && len(s.Cluster.Members) > 1 &&
		!slices.ContainsFunc(f.peers(), func(p peer) bool { return p.Role == "voter" && p.Settings != f.Settings })
}

// settleEdition takes or declines the desired edition where that needs no trial.
func (f Facts) settleEdition() (d Decision, settled bool) {
	if d, settled := f.prepareForSeat(); settled {
		return d, true
	}
	r, desired := f.Record, f.Record.Journal.Desired()
	switch {
	case r.Trial.Phase != "" || !r.Behind() || f.Fit.Edition != desired.Change().ID:
		return Decision{}, false
	case f.Fit.Problem != "":
		r.Declined = rollout.Declined{Change: desired.Change(), Round: r.Journal.Round, Why: f.Fit.Problem}
	case f.outgrown(f.Fit.Quota):
		// The board that accepted the request did not know this board's file, and nobody has checked a way back. The
		// gate would pass without a write.
		r.Declined = rollout.Declined{Change: desired.Change(), Round: r.Journal.Round, Why: fmt.Sprintf(
			"`etcd.quota` would be %d MiB on this board, which is too small for the current database", f.Fit.Quota>>20)}
	case f.Fit.Unchanged:
		r = r.WithApplied(f.desiredOverlay())
	default:
		return Decision{}, false
	}
	return Decision{Store: &r}, true
}
