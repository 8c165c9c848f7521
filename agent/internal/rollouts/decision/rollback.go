package decision

import (
	"slices"

	"muster/internal/rollout"
)

// cured reports whether this agent is free of a fault for which root has taken another version back.
func (f Facts) cured(cause rollout.Cause) bool {
	switch cause {
	case rollout.CauseCrash:
		return f.whyUnhealthy() == "" && f.EtcdCrashes+f.State.Wedged == 0
	case rollout.CauseEndpoint, rollout.CauseCheck:
		// A warning takes a moment to appear.
		return f.owesProof() && f.lasts(f.Timers.Healthy, notice)
	}
	return false
}

// owesProof reports whether the old version still has to pass the gate that a package has missed. The trial lasts
// meanwhile, because it knows what the gate asks for.
func (f Facts) owesProof() bool {
	t := f.Record.Trial
	cause := t.Reason().Cause
	return t.Change.Kind == rollout.Package && t.Phase == rollout.Back && t.Undone &&
		(cause == rollout.CauseEndpoint || cause == rollout.CauseCheck) &&
		!f.lasts(f.Started, rollout.ProofPatience) && f.Record.Journal.Against(t.Change.To) != rollout.Conclusive
}

// pendingRollbacks returns the versions that some boards still have to roll back.
func (f Facts) pendingRollbacks() (versions []string) {
	for _, x := range f.Record.Journal.Failures {
		here := f.Version == x.To && f.wantsRollback() && f.Record.Trial.Phase != rollout.Back
		// A board shows the tag of its own version while that is on probation.
		elsewhere := slices.ContainsFunc(f.peers(), func(p peer) bool {
			return p.runs(x.To) && p.Package == rollout.VersionTag(x.To) && p.Step != rollout.StepBack
		})
		if (here || elsewhere) && f.whyRollBack(x.To) != "" && !slices.Contains(versions, x.To) {
			versions = append(versions, x.To)
		}
	}
	return versions
}
