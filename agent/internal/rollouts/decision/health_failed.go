package decision

import (
	"fmt"
	"time"

	"muster/internal/problem"
	"muster/internal/rollout"
)

// An open edition that fails takes all boards back. So a board that has missed its gate first saves itself, keeps the
// lock, and finds out whether the edition was at fault.

// curedWithin is how soon after going back a board must be healthy for that to count as the cure.
const curedWithin = time.Minute

// awaitsVerdict reports whether this board is rolling back a settings revision that has no verdict yet.
func (f Facts) awaitsVerdict() bool {
	t, e := f.Record.Trial, f.Record.Journal.Newest()
	return t.Phase == rollout.Back && t.Change.Kind == rollout.Settings && e.ID == t.Change.ID && e.State == rollout.Open
}

// judgeEdition runs once the old settings are back in force. It marks the settings revision as failed if the rollback
// fixed a fault on this board, or if the revision has failed the health check twice. Otherwise the board tries again as
// soon as it is healthy with the old settings.
func judgeEdition(f Facts) Decision {
	r, s := f.Record, f.State
	t, sick := r.Trial, f.whyUnhealthy()
	suspect := t.Reason().Cause.Evidence() >= rollout.Suspect && f.Boot == t.Boot
	works := f.lasts(f.Timers.Healthy, notice)
	// A claim outlasts the alarm, which may have ended or may not be known yet after the restart.
	locked, claims := f.Lock.heldBy(f.coveringHolder(), s.Now), t.Claimed && !f.lasts(f.Started, t.Gate.Timeout)
	hasLock := locked || claims && f.full()
	switch {
	case r.Applied.Edition.ID == t.Change.ID:
		return f.end(rollout.ResultWithdrawn) // it has taken the edition for a seat, so there is nothing to compare
	case works && (suspect || t.Second || f.outgrown(f.Fit.Quota)):
		r = r.WithFailure(t.Change, f.name(s.Self.ID), t.Why)
		return Decision{Store: &r, Step: rollout.StepBack}
	case sick != "" && suspect && f.lasts(f.Started, min(curedWithin, t.Gate.Timeout)):
		r.Trial = t.Failed(rollout.Back, rollout.Reason{Cause: rollout.CauseUnknown, Why: t.Why})
		return Decision{Store: &r, Step: rollout.StepBack}
	case !hasLock && !claims && !suspect && f.Lock.notHeldBy(f.coveringHolder(), s.Now):
		return f.end(rollout.ResultWithdrawn) // the owner has resumed; the board queues again
	case sick != "" && f.lasts(f.Started, t.Gate.Timeout):
		return Decision{Step: rollout.StepHalted, Hint: problem.LockStuck.Remedy(), Why: fmt.Sprintf(
			"the board rolled back %s, but is unhealthy with the previous settings too: %s. It will try the new "+
				"settings again once it is healthy",
			t.Change, sick)}
	case !works || !hasLock && !(claims && f.Lock.free(s.Now)):
		return Decision{Step: rollout.StepBack,
			Why: t.Why + ". Checking whether the board is healthy without " + t.Change.String()}
	}
	if why := f.obstacle(t.Change).Why; why != "" {
		return Decision{Step: rollout.StepBack, Why: "this board is waiting to try " + t.Change.String() + " again: " + why}
	}
	if !hasLock {
		return Decision{Do: TakeLock, Step: rollout.StepBack, Why: "requesting the rollout lock for a second attempt"}
	}
	return f.begin(rollout.Trial{Change: t.Change, Host: t.Host, Second: true}, !locked)
}
