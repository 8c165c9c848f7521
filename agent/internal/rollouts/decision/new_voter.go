package decision

import (
	"fmt"
	"slices"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// A member with outdated settings can harm the whole cluster: too small a quota stops all writes. And a trial waits for
// the lock and for all voters, so it cannot run while a seat is vacant. A board without data therefore takes the
// settings that the members have passed without a trial, once the cluster needs it.

// unseated reports whether this board has no member and is not starting one.
func (f Facts) unseated() bool {
	return f.State.Disk.State == bootstrap.DiskEmpty && f.State.Etcd.Proc == bootstrap.ProcStopped
}

// members returns the boards whose member serves.
func (f Facts) members() []peer {
	return slices.DeleteFunc(f.peers(), func(p peer) bool { return !p.Alive || !p.Healthy })
}

// missingEdition returns the settings revision that this board must apply before it becomes a member. flaw says why it
// cannot run that revision, or is "".
func (f Facts) missingEdition() (e rollout.Edition, flaw string, lacks bool) {
	r, j := f.Record, f.Record.Journal
	if r.Applied.Edition.ID == j.Desired().ID || f.outgrown(f.Fit.Quota) {
		return rollout.Edition{}, "", false
	}
	// Data may outgrow the old quota as soon as the members have passed, long before the last standby has.
	members, own := f.members(), j.Tag()
	if len(members) > 0 && !slices.ContainsFunc(members, func(p peer) bool {
		return p.Journal != own || p.Step != rollout.StepNone && p.Kind == rollout.Settings
	}) {
		return j.Desired(), f.Fit.Problem, true
	}
	return j.Finished(), f.Fit.FinishedProblem, r.Applied.Edition.ID != j.Finished().ID
}

// missed reports whether the fleet has finished an edition that this board has not even tried.
func (f Facts) missed() bool {
	r, e := f.Record, f.Record.Journal.Finished()
	return r.Applied.Edition.Number < e.Number && r.Declined.Change.ID != e.ID
}

// vacancy reports whether the cluster lacks a voter. This board's own `voters` may be outdated.
func (f Facts) vacancy() bool {
	s := f.State
	return bootstrap.QuorumAnswers(*s) && (f.whyIndispensable() != "" ||
		slices.ContainsFunc(f.members(), func(p peer) bool { return p.Voters > len(s.Cluster.Members) }))
}

// Unready says what this board lacks for a seat; zero if nothing.
func (f Facts) Unready() bootstrap.Unready {
	if !f.unseated() {
		return bootstrap.Unready{}
	}
	own := f.Record.Journal.Tag()
	switch e, flaw, lacks := f.missingEdition(); {
	case slices.ContainsFunc(f.members(), func(p peer) bool {
		return p.Journal != "" && p.Journal != own && p.Settings != f.Settings
	}):
		return bootstrap.Unready{Why: "it has not received the fleet's settings yet", Declines: true}
	case lacks && flaw != "":
		return bootstrap.Unready{Why: flaw, Declines: true}
	case lacks:
		// An edition that is open, or has failed here, is forced on this board only when the leader has chosen it.
		return bootstrap.Unready{Why: "it has not yet applied " + e.Change().String(), Declines: f.missed()}
	case f.Fit.Stale:
		return bootstrap.Unready{Why: "its agent must restart to apply the fleet's settings", Declines: true}
	case f.outgrown(f.Fit.Running) && f.Fit.Running < f.Database.Quota && !f.full():
		return bootstrap.Unready{Declines: true, Remedy: problem.AwaitsQuota.Remedy(),
			Why: fmt.Sprintf("its `etcd.quota` of %d MiB is too small for the current database", f.Fit.Running>>20)}
	}
	return bootstrap.Unready{}
}

// prepareForSeat stores the edition that a seat calls for, and then restarts the agent with it.
func (f Facts) prepareForSeat() (d Decision, settled bool) {
	r, j := f.Record, f.Record.Journal
	if !f.unseated() || f.Fit.Finished != j.Finished().Change().ID || f.Fit.Edition != j.Desired().Change().ID {
		return Decision{}, false
	}
	restarts := r.Trial.Phase == rollout.Back && r.Trial.Change.Kind == rollout.Settings && !r.Trial.Undone
	switch e, flaw, lacks := f.missingEdition(); {
	case lacks && flaw == "" && f.State.Row == bootstrap.JoinSeated:
		r = r.WithApplied(r.OverlayOf(e, f.Fit.Base))
	case lacks && f.missed() && f.Fit.FinishedProblem == "" && f.vacancy():
		r = r.WithApplied(r.OverlayOf(j.Finished(), f.Fit.Base))
	case f.Fit.Stale && !restarts:
		return Decision{Do: RestartNow, Why: "the agent is restarting with the fleet's settings, so that this board " +
			"can become a voter"}, true
	default:
		return Decision{}, false
	}
	return Decision{Store: &r}, true
}
