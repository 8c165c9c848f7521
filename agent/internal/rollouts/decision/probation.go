package decision

import (
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// When a version has failed on one board, the others that have it on probation roll back too. Each takes the lock, and
// its trial begins in phase Back. Root then installs the old package, and that version's agent frees the lock.

const (
	failedElsewherePrefix = "it had failed on "
	// minProbationLeft is how much probation must be left for a rollback to begin: root must still be watching when
	// the board gets the rollout lock.
	minProbationLeft = 2 * rollout.RequestTTL
	// backWithin is how long a board needs at most to notice that its agent is dead, and to go back.
	backWithin = 3 * time.Minute
)

// whyRollBack returns why this board must not keep a version, or "". Short of conclusive evidence, only standbys give up a
// version that no voter could run: they are there to take a seat.
func (f Facts) whyRollBack(version string) string {
	j := f.Record.Journal
	if j.Keeps(version) {
		return ""
	}
	conclusive := j.Against(version) == rollout.Conclusive
	for _, x := range j.Failures {
		switch e := x.Against(version); {
		case j.Outweighed(x):
		case conclusive && e >= rollout.Suspect, e == rollout.Doubtful && f.votes(x.Board) && f.noMemberRuns(version):
			return failedElsewherePrefix + x.Board + ": " + x.Why
		}
	}
	return ""
}

// votes reports whether another board of that name was last seen as a voter.
func (f Facts) votes(name string) bool {
	return slices.ContainsFunc(f.State.Peers, func(p bootstrap.Peer) bool {
		return p.Role == "voter" && f.name(p.ID) == name
	})
}

func (f Facts) rollbackReason(version string) rollout.Reason {
	return rollout.Reason{Cause: rollout.CauseFailedElsewhere, Why: f.whyRollBack(version)}
}

// noMemberRuns reports whether all members are on other boards, which are known to run other versions.
func (f Facts) noMemberRuns(version string) bool {
	members := f.State.Cluster.Members
	return len(members) > 0 && !slices.ContainsFunc(members, func(m bootstrap.Member) bool {
		p := f.boardOf(m)
		return p == nil || p.Version == "" || peer{Peer: p}.runs(version)
	})
}

// Resumed returns the journal after the owner's request to resume. If that frees the lock in the middle of a rollback,
// the failure stays, so that the next board goes back.
func (f Facts) Resumed() rollout.Journal {
	j := f.Record.Journal.Resumed()
	for _, x := range f.Record.Journal.Failures {
		if f.Lock.Holder != 0 && x.Against(x.To) != rollout.NoEvidence && !f.Record.Journal.Keeps(x.To) &&
			(f.wantsRollback() && f.Version == x.To ||
				slices.ContainsFunc(f.peers(), func(p peer) bool {
					return p.Alive && p.runs(x.To) && p.Kind == rollout.Package && p.Step.Queued()
				})) {
			j = j.WithFailure(x)
		}
	}
	return j
}

// Reported returns the journal after a request in which root says that it goes back, with or without a trial.
func (f Facts) Reported(r rollout.Request) rollout.Journal {
	if r.Stage != rollout.StageFail || r.Change.Kind != rollout.Package {
		return f.Record.Journal
	}
	return f.Record.Journal.WithBadPackage(r.Change, f.name(f.State.Self.ID), r.Attempt, r.Reason())
}

// onProbation reports whether root watches the running version.
func (f Facts) onProbation() bool { return f.Watch.Left > 0 && f.Watch.Change.To == f.Version }

// wantsRollback reports whether this board should request the rollout lock in order to roll back.
func (f Facts) wantsRollback() bool {
	return f.onProbation() && f.Watch.Left >= minProbationLeft && f.whyRollBack(f.Version) != "" &&
		!f.converted(f.Watch.OldEtcd)
}

// converted reports whether every member is known to have a newer minor version of etcd than old.
func (f Facts) converted(old int) bool {
	s := f.State
	return s.Self.Etcd > old && len(s.Cluster.Members) > 0 &&
		!slices.ContainsFunc(s.Cluster.Members, func(m bootstrap.Member) bool {
			p := f.boardOf(m)
			return m.ID != s.Disk.Member && (p == nil || p.Etcd <= old)
		})
}

func (f Facts) vitals(watch rollout.Request) rollout.Vitals {
	s, t := f.State, f.Record.Trial
	return rollout.Vitals{Board: f.name(s.Self.ID), Healthy: f.whyUnhealthy() == "", Crashes: f.EtcdCrashes + s.Wedged,
		Excused: s.Disk.Unwritable != bootstrap.FaultNone || s.Disk.Hangs ||
			t.Change.Kind == rollout.Settings && (t.Phase == rollout.Changing || t.Phase == rollout.Checking ||
				t.Phase == rollout.Back && !t.Undone),
		WhyRollBack: f.whyRollBack(watch.Change.To), Converted: f.converted(watch.OldEtcd)}
}

// packageAtHand returns the version that this board waits for, tries or has on probation; else "".
func (f Facts) packageAtHand() string {
	last := f.Record.Last
	for _, c := range []rollout.Change{f.Record.Trial.Change, f.waitsFor(), f.Pending.Change} {
		if c.Kind == rollout.Package {
			return c.To
		}
	}
	// An agent may die again before root has told it of the probation.
	if f.onProbation() || last.Change.Kind == rollout.Package && last.Change.To == f.Version &&
		last.Result == rollout.ResultPassed &&
		(f.State == nil || !f.lasts(f.Started, rollout.RequestTTL)) {
		return f.Version
	}
	return ""
}

// waitsFor returns the change for which root asks for the lock; zero if there is none.
func (f Facts) waitsFor() rollout.Change {
	if f.Request.Stage != rollout.StageWait {
		return rollout.Change{}
	}
	return f.Request.Change
}

// lostOnProbation returns a board that has passed with the version of that tag and is gone, or nil. It counts until the
// journal changes, by its report of a failure or by the owner's command.
func (f Facts) lostOnProbation(tag string) *peer {
	for _, p := range f.peers() {
		passed := p.Kind != rollout.Package || p.Step == rollout.StepChecking
		if !p.Alive && !p.Left && tag != "" && p.Package == tag && passed && rollout.TokenOf(p.ID) != f.Lock.Holder &&
			p.Journal == f.Record.Journal.Tag() {
			return &p
		}
	}
	return nil
}

// holdsUpUpgrade returns a board that is lost on probation while others wait for its version, or nil.
func (f Facts) holdsUpUpgrade(d Decision) *peer {
	for _, tag := range f.upgradesUnderWay(d) {
		if p := f.lostOnProbation(tag); p != nil {
			return p
		}
	}
	return nil
}

// upgradesUnderWay returns the tags of the versions that boards wait for or try, unless they have failed.
func (f Facts) upgradesUnderWay(d Decision) (tags []string) {
	if d.Kind == rollout.Package {
		tags = append(tags, rollout.VersionTag(f.packageAtHand()))
	}
	for _, p := range f.peers() {
		if p.Kind == rollout.Package && (p.Alive || rollout.TokenOf(p.ID) == f.Lock.Holder) {
			tags = append(tags, p.Package)
		}
	}
	slices.Sort(tags)
	return slices.DeleteFunc(slices.Compact(tags), func(tag string) bool {
		return tag == "" || f.Record.Journal.Forbids(tag)
	})
}

func (f Facts) lostText(p *peer) string {
	return f.name(p.ID) + " went offline after it was upgraded to the new version"
}

func (f Facts) probationState() *rollout.ProbationState {
	// Root watches the version during its health check too, but the window's time runs only afterwards.
	t := f.Record.Trial
	unchecked := t.Change.Kind == rollout.Package && t.Change.To == f.Version &&
		(t.Phase == rollout.Changing || t.Phase == rollout.Checking)
	if !f.onProbation() || unchecked {
		return nil
	}
	return &rollout.ProbationState{Version: f.Version, Before: f.Watch.Change.From, Left: int64(f.Watch.Left.Seconds())}
}

// keptVersion reports a board that stays on a version that has failed elsewhere.
func (f Facts) keptVersion() problem.Problem {
	if f.whyRollBack(f.Version) == "" || f.onProbation() || f.Record.Trial.Phase != "" ||
		!f.lasts(f.Started, rollout.RequestTTL) || f.Request.Stage != "" {
		return problem.Problem{}
	}
	before := "VERSION"
	if c := f.Record.Last.Change; c.Kind == rollout.Package && c.To == f.Version {
		before = c.From
	}
	return problem.RolloutKept.Found("version "+f.Version+" has failed in the fleet, but this board still runs it, "+
		"and will not roll back automatically", before)
}
