package decision

import (
	"slices"
	"strings"

	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// RequestProblem returns why the fleet cannot accept a new edition or signed request now, if it cannot.
func (f Facts) RequestProblem(d Decision) problem.Problem {
	old := bootstrap.OldBoards(*f.State)
	switch p := f.Progress(d); {
	case !bootstrap.QuorumAnswers(*f.State):
		return problem.RolloutNoQuorum.Refuses("cannot reach a quorum of the cluster")
	case old.ID != "":
		return problem.RequestRefused.Found(old.Fault).Because(old.Remedy)
	case p.State == rollout.Halted:
		return problem.RequestRefused.Found(p.Text).Because(p.Remedy())
	case p.State == rollout.Running:
		return problem.RolloutUnderWay.Refuses("another rollout is in progress")
	case len(f.disagreeing()) > 0:
		return problem.RunAgain.Refuses("this board is still synchronizing its rollout history with " +
			strings.Join(f.disagreeing(), ", "))
	}
	return problem.Problem{}
}

// ResumeProblem returns why the owner may not resume or cancel now, if that is so.
func (f Facts) ResumeProblem(d Decision, cancel bool) problem.Problem {
	const atWork = " is still applying its change, and will release the rollout lock when it is done"
	haltsAfter := plain.Duration(f.lostAfter())
	switch board := f.AtWork(d); {
	case !bootstrap.QuorumAnswers(*f.State):
		return problem.StatusSaysWhy.Refuses("cannot reach a quorum of the cluster")
	case cancel:
	case board != "" && len(f.pendingRollbacks()) > 0:
		return problem.HolderGoesBack.Refuses(board+atWork, f.pendingRollbacks()[0])
	case board != "" && !f.cancellable(d):
		return problem.HolderFinishes.Refuses(board + atWork)
	case board != "":
		return problem.HolderAtWork.Refuses(board + atWork)
	case f.Progress(d).State == rollout.Halted:
	case f.absentClaimant() != nil:
		return problem.HolderMayRestart.Refuses(f.name(f.absentClaimant().ID)+
			" has started its change and may just be restarting", haltsAfter)
	case f.Lock.Holder != 0:
		return problem.HolderMayRestart.Refuses(f.holderName()+" holds the rollout lock and may just be restarting",
			haltsAfter)
	}
	return problem.Problem{}
}

// LeaveProblem returns why this board must not leave the fleet now: it would take the lock with it, and halt the
// rollout. A board whose change has failed may leave.
func (f Facts) LeaveProblem(d Decision) problem.Problem {
	if (d.Step == rollout.StepChanging || d.Step == rollout.StepChecking) && bootstrap.QuorumAnswers(*f.State) {
		return problem.HolderFinishes.Refuses("this board is in the middle of a rollout, which would halt if the " +
			"board left now")
	}
	return problem.Problem{}
}

// AtWork returns the name of a board that holds the lock and is making progress with it, or "". Freeing that lock
// would let two boards change at once.
func (f Facts) AtWork(d Decision) string {
	for _, b := range f.boards(d) {
		if b.step.Holds() && b.step != rollout.StepHalted && !f.lasts(f.Timers.Held, heldTooLong+f.Gate.HealthyFor) {
			return b.Name
		}
	}
	return ""
}

// Cancelled returns the journal in which no change of any kind is open, and the changes that this stops. A signed
// request counts as open while a board has yet to follow it.
func (f Facts) Cancelled(d Decision) (j rollout.Journal, stopped []rollout.Change) {
	j = f.Record.Journal
	if e := j.Newest(); e.ID != "" && e.State == rollout.Open {
		stopped = append(stopped, e.Change())
	}
	for _, o := range j.SignedRequests {
		_, failed := j.Failure(o.Change())
		if !failed && (d.Kind == o.Kind || slices.ContainsFunc(f.peers(), func(p peer) bool {
			return p.Step != rollout.StepNone && p.Kind == o.Kind ||
				!p.Alive && !p.Left && p.SignedRequests != j.SignedTag()
		})) {
			stopped = append(stopped, o.Change())
		}
	}
	local := rollout.Change{ID: rollout.LocalReboot, Kind: rollout.Reboot}
	if _, failed := j.Failure(local); !failed && f.reboots(d) {
		stopped = append(stopped, local)
	}
	for _, version := range f.pendingRollbacks() {
		stopped = append(stopped, rollout.WayBack(version))
	}
	for _, c := range stopped {
		j = j.WithFailure(rollout.Failure{Change: c})
	}
	for _, tag := range f.upgradesUnderWay(d) {
		c := rollout.Change{ID: rollout.TaggedPrefix + tag, Kind: rollout.Package}
		for _, version := range []string{f.Version, f.packageAtHand()} {
			if rollout.VersionTag(version) == tag {
				c.To = version // lets messages name the version
			}
		}
		if !j.Forbids(tag) {
			j, stopped = j.WithFailure(rollout.Failure{Change: c}), append(stopped, c)
		}
	}
	return j, stopped
}

func (f Facts) cancellable(d Decision) bool {
	_, stopped := f.Cancelled(d)
	return len(stopped) > 0
}

// reboots reports whether a board waits for a reboot, or has taken the lock for one.
func (f Facts) reboots(d Decision) bool {
	return d.Kind == rollout.Reboot || slices.ContainsFunc(f.peers(), func(p peer) bool {
		return p.Kind == rollout.Reboot && (p.Alive || p.ID == f.holder())
	})
}

// AwaitsConfirmation returns the minor version of etcd that the last member waits for; 0 if none waits.
func (f Facts) AwaitsConfirmation(d Decision) int {
	if d.Step == rollout.StepConfirm {
		return f.Request.Change.Etcd
	}
	for _, p := range f.peers() {
		if p.Alive && p.Step == rollout.StepConfirm {
			return p.Etcd + 1 // a package that skips a version is refused
		}
	}
	return 0
}
