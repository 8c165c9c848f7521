package decision

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/rollout"
)

const (
	// heldTooLong is when a lock is reported even though its holder shows a trial.
	heldTooLong = 30 * time.Minute
	// orphanedAfter is how long a living holder may show no trial: gossip metadata lags behind the lock.
	orphanedAfter = time.Minute
	// adviseAfter is how long a rollout waits for a voter before it names a step. Until then the voter may be restarting.
	adviseAfter = time.Minute

	failedThere = ", and the change has failed on it"
)

// Progress describes the rollout. d is the present decision.
func (f Facts) Progress(d Decision) rollout.Progress {
	j := f.Record.Journal
	p := rollout.Progress{State: rollout.Idle, Text: "no rollout is in progress", Edition: j.Desired().Number,
		Applied: f.Record.Applied.Edition.Number, Why: d.Why, Failures: []string{}, Probation: f.probationState()}
	if p.Informed = !f.Lock.AsOf.IsZero() && !f.alone() || f.lasts(f.Started, maxLockAge); f.Lock.AsOf.IsZero() {
		p.Text = "the rollout state is unknown, because a quorum has not responded yet"
	}
	if e := j.Newest(); e.ID != "" {
		p.Newest = &rollout.EditionState{ID: e.OriginalID(), Number: e.Number,
			State: map[rollout.Verdict]string{rollout.Open: "open", rollout.Done: "done",
				rollout.Failed: "failed"}[e.State]}
	}
	for _, failure := range f.failures() {
		p.Failures = append(p.Failures, failure.String())
		p.State, p.Text, p.Kind = rollout.Stopped, failure.String(), &failure.Kind
		p.Advice = retryHint(failure).Advice()
	}
	if f.Lock.Holder != 0 {
		p.Holder, p.HeldFor = new(f.holderName()), new(int64(f.State.Now.Sub(f.Timers.Held).Seconds()))
	}
	boards := f.boards(d)
	kind := f.Timers.kind // the holder may be off, or its metadata may be ahead of the reading of the lock
	for _, b := range boards {
		p.Boards = append(p.Boards, b.BoardProgress)
		if b.step.Holds() || kind == "" && b.step != rollout.StepNone && b.step != rollout.StepSkipped {
			kind = b.kind
		}
	}
	if p.Newest != nil && j.Newest().State == rollout.Open {
		kind = cmp.Or(kind, rollout.Settings)
	}
	if gone := f.mayHaveBegun(); gone != nil {
		kind = cmp.Or(kind, gone.Kind)
	}
	if kind == "" && f.Lock.Holder == 0 {
		return p
	}
	text, hint := f.runningText(kind, boards, d)
	p.State, p.Text = rollout.Running, text
	p.Partial = !f.activity(kind, d).all
	p.Hint, p.Cause, p.Steps = "", hint.Cause, hint.Steps // the text contains the hint
	if kind != "" {
		p.Kind = &kind
	}
	why, hint := f.halt(boards, d)
	if why == "" && f.lasts(f.Timers.Still, stillTooLong) {
		why, hint = f.standstill(p.Text, boards)
	}
	if why != "" {
		p.State, p.Text = rollout.Halted, "the rollout is halted: "+why
		p.Advice = hint.Advice()
		return p
	}
	holder := f.holder()
	for i, b := range boards {
		if b.id == holder && b.Step == "off" {
			p.Boards[i].Step = string(rollout.StepChanging) // its restart is part of the change
		}
	}
	return p
}

// board is a BoardProgress with its facts. step is StepNone for a board that is off.
type board struct {
	rollout.BoardProgress
	id   string
	step rollout.Step
	kind rollout.Kind
	lags bool // its journal differs from this board's
}

func (f Facts) boards(d Decision) []board {
	s, j := f.State, f.Record.Journal
	names, journal, requests, holder := bootstrap.BoardNames(*s), j.Tag(), j.SignedTag(), f.holder()
	all := []board{{rollout.BoardProgress{Name: names[s.Self.ID], Step: cmp.Or(string(d.Step), "done")}, s.Self.ID,
		d.Step, d.Kind,
		false}}
	for _, p := range s.Peers {
		m := rollout.ParseMetadata(p.Rollout)
		b := board{rollout.BoardProgress{Name: names[p.ID], Step: cmp.Or(string(m.Step), "done")}, p.ID, m.Step, m.Kind,
			m.Journal != journal}
		switch {
		case p.Left && !m.Step.Holds() && p.ID != holder:
			continue
		case !p.Alive:
			b.Step, b.step = "off", rollout.StepNone
		case p.Rollout == "":
			b.Step = "unsupported"
		case m.Step == rollout.StepNone && (m.Journal != journal || m.SignedRequests != requests):
			b.Step = "uninformed"
		}
		all = append(all, b)
	}
	slices.SortFunc(all, func(a, b board) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// awaitsPaths says which voter in the queue the others cannot do without, because they do not reach each other; or "".
func (f Facts) awaitsPaths(d Decision) string {
	s := f.State
	for _, m := range s.Cluster.Members {
		p := f.boardOf(m)
		queued := m.ID == s.Disk.Member && d.Step.Queued() || p != nil && rollout.ParseMetadata(p.Rollout).Step.Queued()
		if why := bootstrap.PathRefusal(*s, m.ID); queued && why != "" {
			return bootstrap.NameOf(*s, m) + " cannot restart safely, because " + why
		}
	}
	return ""
}

// stillToGo reports whether a board that does not hold the lock has a change of that kind ahead of it. One that has not
// heard of a failure yet still queues for the failed change, and will drop it.
func (f Facts) stillToGo(b board, kind rollout.Kind) bool {
	j := f.Record.Journal
	failed := kind == rollout.Settings && j.Newest().State == rollout.Failed || kind != rollout.Settings &&
		slices.ContainsFunc(f.failures(), func(x rollout.Failure) bool { return x.Kind == kind })
	if failed && b.lags {
		return false
	}
	return b.step != rollout.StepNone || b.Step == "uninformed"
}

// halt returns why nothing more rolls without the owner, or "".
func (f Facts) halt(boards []board, d Decision) (why string, hint problem.Remedy) {
	resume := problem.LockStuck.Remedy()
	name, holder := f.holderName(), f.holder()
	for _, b := range boards {
		if guest := holder != "" && b.id != holder && len(boards) >= rollout.BatchesFrom; guest &&
			b.step == rollout.StepHalted {
			if b.id == f.State.Self.ID {
				return b.Name + " is in a batch that shares the rollout lock of " + name + ": " + d.Why, resume
			}
			return b.Name + " is in a batch that shares the rollout lock of " + name + failedThere,
				resume.After(problem.RolloutSaysWhy.Remedy().At(b.id))
		}
	}
	for _, b := range boards {
		switch {
		case b.step == rollout.StepConfirm:
			return b.Name + " is the last member with the old minor version of etcd. Once it is upgraded, or " +
					"replaced by an upgraded board, the upgrade cannot be rolled back on any board",
				problem.ConfirmUpgrade.Remedy()
		case b.step == rollout.StepHalted && b.id == f.State.Self.ID:
			return b.Name + " holds the rollout lock: " + d.Why, resume
		case b.step == rollout.StepHalted && len(f.lostGuests()) > 0:
			return b.Name + " holds the rollout lock: its batch of standbys has not finished, and is waiting for " +
				f.names(f.lostGuests()), resume
		case b.step == rollout.StepHalted:
			return b.Name + " holds the rollout lock" + failedThere, resume.After(problem.RolloutSaysWhy.Remedy().At(b.id))
		}
	}
	if slices.ContainsFunc(f.State.Peers, func(p bootstrap.Peer) bool { return p.ID == holder && p.Left && !p.Alive }) {
		return name + " left the fleet while holding the rollout lock", resume
	}
	if p := f.absentClaimant(); p != nil && f.lasts(p.Since, f.Gate.Timeout) {
		return f.name(p.ID) + " went offline after starting its change, and has not come back",
			problem.HolderGone.Remedy(f.name(p.ID))
	}
	if p := f.holdsUpUpgrade(d); p != nil && f.lasts(p.Since, backWithin) {
		return f.lostText(p), problem.UpgradeLostBoard.Remedy(f.name(p.ID)).
			Then(problem.ForgetLostBoard.Remedy(quote.Shell(f.name(p.ID))))
	}
	alive := slices.ContainsFunc(boards, func(b board) bool { return b.id == holder && b.Step != "off" })
	switch {
	case f.Lock.Holder == 0:
	case !alive && f.lasts(f.Timers.Orphaned, f.lostAfter()):
		return name + " went offline while holding the rollout lock, and has not come back", problem.HolderGone.Remedy(name)
	case alive && f.lasts(f.Timers.Orphaned, orphanedAfter):
		return name + " holds the rollout lock but has no change in progress. This happens when its SD card was " +
			"replaced, or the cluster was restored from a snapshot", resume
	case f.lasts(f.Timers.Held, heldTooLong+f.Gate.HealthyFor):
		return name + " has held the rollout lock for over half an hour", problem.LockHeldLong.Remedy(name).At(holder)
	}
	return "", problem.Remedy{}
}

// lostGuests returns the boards that were last seen changing under another board's lock, in the present rollout.
func (f Facts) lostGuests() (ids []string) {
	own := f.Record.Journal.Tag()
	for _, p := range f.peers() {
		if !p.Alive && p.Step.Holds() && p.Journal == own && rollout.TokenOf(p.ID) != f.Lock.Holder &&
			p.Role == "standby" {
			ids = append(ids, p.ID)
		}
	}
	if len(f.State.Peers)+1 < rollout.BatchesFrom {
		return nil
	}
	return ids
}

// lostAfter is how long the holder may be gone before the rollout counts as halted. An agent that a package has broken
// stays silent until its guard has given up on it and installed the old package.
func (f Facts) lostAfter() time.Duration {
	if f.Timers.kind != rollout.Package {
		return f.Gate.Timeout
	}
	return f.Gate.Timeout + f.Gate.Of(rollout.Package).HealthyFor + 2*time.Minute
}

func (f Facts) holderName() string {
	if holder := f.holder(); holder != "" {
		return f.name(holder)
	}
	if lost := f.Record.Lost; lost.Token == f.Lock.Holder {
		return lost.Name
	}
	return "a board that has not been discovered yet"
}

// failures returns the failures that the owner has not dealt with.
func (f Facts) failures() []rollout.Failure {
	return slices.DeleteFunc(slices.Clone(f.Record.Journal.Failures), func(x rollout.Failure) bool {
		superseded := x.Kind == rollout.Package && f.Version != x.From && f.Version != x.To ||
			x.Kind == rollout.Settings && f.Record.Journal.Newest().State == rollout.Done
		return x.Board == "" || superseded || f.Record.Journal.Outweighed(x)
	})
}

func retryHint(x rollout.Failure) problem.Remedy {
	switch {
	case x.Kind != rollout.Settings:
		return problem.PackageFailed.Remedy()
	case x.Reason().Cause.Evidence() == rollout.Doubtful:
		return problem.SettingsDoubted.Remedy(x.Board)
	}
	return problem.SettingsFailed.Remedy()
}

// Warnings returns what the owner should know of rollouts.
func (f Facts) Warnings(p rollout.Progress) []problem.Problem {
	var all []problem.Problem
	switch hint := p.Remedy(); {
	case p.Cause == problem.ConfirmUpgrade.Code:
		all = append(all, problem.RolloutConfirm.Found(p.Text).Because(hint))
	case p.State == rollout.Halted:
		all = append(all, problem.RolloutHalted.Found(p.Text).Because(hint))
	}
	for _, failure := range f.failures() {
		all = append(all, problem.RolloutFailed.Found(failure.String()).
			Because(problem.NotTaken.Remedy().Then(retryHint(failure))))
	}
	switch r := f.Record; {
	case !r.Declines() || r.Applied.Edition.ID == r.Journal.Desired().ID:
	case r.Applied.Edition.Number > r.Journal.Desired().Number:
		all = append(all, problem.RolloutDeclined.Found(fmt.Sprintf("this board keeps %s, because it cannot roll "+
			"back to %s: %s",
			r.Applied.Edition.Change(), r.Declined.Change, r.Declined.Why)).Because(problem.NoWayBack.Remedy()))
	default:
		all = append(all, problem.RolloutDeclined.Found(fmt.Sprintf("%s failed on this board, and was not rolled "+
			"back on the others: %s",
			r.Declined.Change, r.Declined.Why)))
	}
	return bootstrap.Warn(append(all, f.keptVersion())...)
}
