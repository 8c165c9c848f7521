package decision

import (
	"cmp"
	"fmt"
	"time"

	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// Effect is what the agent does beside storing a record.
type Effect string

// The effects.
const (
	Nothing     Effect = ""
	TakeLock    Effect = "take-lock"
	ReleaseLock Effect = "release-lock" // if this board holds it
	RestartNow  Effect = "restart-now"  // end the agent without the restart lock
	TakeLead    Effect = "take-lead"    // ask the leader to hand over to this board's member
)

// Decision is this board's next step. It has either a record to store or an effect, or neither.
type Decision struct {
	Store *rollout.Record
	Do    Effect
	Step  rollout.Step
	Kind  rollout.Kind
	Why   string // a clause about this board
	Hint  problem.Remedy
}

// claimNotice is how long a board shows its claim before it changes its settings without the lock. Raising the quota
// must work on a full database, where etcd grants no lease.
const claimNotice = 5 * time.Second

// Decide returns this board's next step.
func Decide(f Facts) Decision {
	t := f.Record.Trial
	if lost := f.lostHolder(); lost != (rollout.Holder{}) && lost != f.Record.Lost &&
		(t.Phase == "" || t.Phase == rollout.Asking) {
		r := f.Record
		r.Lost = lost
		return Decision{Store: &r}
	}
	if result := f.unguarded(); result != "" {
		return f.end(result)
	}
	d, called := f.follow()
	if called {
		return d
	}
	if d, settled := f.settleEdition(); settled {
		return d
	}
	switch t.Phase {
	case "":
		return idle(f)
	case rollout.Asking:
		d = asking(f)
	case rollout.Granted:
		d = granted(f)
	case rollout.Changing:
		d = changing(f)
	case rollout.Checking, rollout.Passed:
		d = checking(f)
	case rollout.Back:
		d = back(f)
	case rollout.Hosting:
		d = hosting(f)
	case rollout.Releasing:
		d = releasing(f)
	default: // also a phase of a newer version
		d = stuck(f)
	}
	d.Kind = t.Change.Kind
	return d
}

// enter stores the next phase of the trial.
func (f Facts) enter(p rollout.Phase, why string) Decision {
	r := f.Record
	r.Trial.Phase, r.Trial.Why = p, why
	return Decision{Store: &r, Step: rollout.StepChanging}
}

// end begins to give the lock back.
func (f Facts) end(result rollout.Result) Decision {
	d := f.enter(rollout.Releasing, f.Record.Trial.Why)
	t := f.Record.Trial
	freed := !t.Claimed && f.Lock.notHeldBy(f.coveringHolder(), f.State.Now)
	if d.Store.Trial.Result = result; t.Phase == rollout.Asking || freed {
		d.Step = rollout.StepSkipped // if the disk refuses the record, the others need not wait
	}
	return d
}

// stage returns what root asks of the present trial; "" if root is silent.
func (f Facts) stage() rollout.Stage {
	if f.Request.Attempt != f.Record.Trial.Attempt {
		return ""
	}
	return f.Request.Stage
}

// abandoned reports whether the command behind the trial has ended. It gets time to find an agent that has restarted.
func (f Facts) abandoned() bool { return f.stage() == "" && f.lasts(f.Started, rollout.RequestTTL) }

// unguarded returns how an upgrade ends whose guard is gone and whose lock the owner has freed; else "". It would wait
// for root for ever, and refuse every later change on this board. Phase Back ends when another version is installed.
func (f Facts) unguarded() rollout.Result {
	t, s := f.Record.Trial, f.State
	if t.Change.Kind != rollout.Package || !f.abandoned() || !f.Lock.notHeldBy(f.coveringHolder(), s.Now) {
		return ""
	}
	if t.Phase == rollout.Back && !t.Undone && rollout.IsRollbackAttempt(t.Attempt) {
		return rollout.ResultWithdrawn
	}
	return map[rollout.Phase]rollout.Result{rollout.Changing: rollout.ResultWithdrawn,
		rollout.Passed: rollout.ResultPassed}[t.Phase]
}

func idle(f Facts) Decision {
	r := f.Record
	change, attempt := f.nextChange()
	switch {
	case change.ID != "":
		d := f.wait(change)
		if d.Kind = change.Kind; d.Why == "" {
			r.Trial = rollout.Trial{Phase: rollout.Asking, Change: change, Attempt: attempt}
			d.Store, d.Step = &r, rollout.StepWaiting
		}
		return d
	case f.allPassed():
		r.Journal = r.Journal.WithVerdict(rollout.Done)
		return Decision{Store: &r}
	case f.Pending.Unable != nil:
		p := problem.Of(f.Pending.Unable)
		return Decision{Step: rollout.StepSkipped, Kind: f.Pending.Change.Kind, Why: p.Fault, Hint: p.Remedy}
	case f.Pending.Change.ID != "":
		return Decision{Step: rollout.StepPreparing, Kind: f.Pending.Change.Kind, Why: f.Pending.Why}
	}
	return Decision{}
}

// wait returns why this board may not ask for the lock now. Why is "" if it may.
func (f Facts) wait(c rollout.Change) Decision {
	for _, d := range []Decision{f.obstacle(c), f.queue()} {
		if d.Why != "" {
			return d
		}
	}
	switch {
	case !f.Lock.known(f.State.Now):
		return waiting("checking whether the rollout lock is free, so that this board can begin its change")
	case f.Lock.Holder != 0:
		return waiting(f.holderName() + " holds the rollout lock")
	}
	return Decision{}
}

// allPassed reports whether the leader's agent may close the open edition. Boards that are off or cannot begin catch
// up later.
func (f Facts) allPassed() bool {
	s, e := f.State, f.Record.Journal.Newest()
	if e.ID == "" || e.State != rollout.Open || !s.Etcd.Leader || !f.Lock.free(s.Now) || f.busy() != nil ||
		!f.gossipIsCurrent(e) || f.obstacleAfterPass(e.Change()).Why != "" {
		return false
	}
	own := f.Record.Journal.Tag()
	for _, p := range f.peers() {
		if p.Alive && !p.Left && bootstrap.StandingOf(*p.Peer) != bootstrap.Wrong &&
			(p.Journal != own || p.Step.Queued() || p.Step == rollout.StepConfirm) {
			return false
		}
	}
	return true
}

// gossipIsCurrent reports whether the other boards' steps can be trusted for closing revision e. A board that has just
// started may not show its step yet, and one that has just gone may have taken the lock. But the last board of a
// rollout has always just started, and its settings show that it has nothing left to do.
func (f Facts) gossipIsCurrent(e rollout.Edition) bool {
	if f.lasts(f.State.Settled, notice) {
		return true
	}
	connected := false // gossip has worked for a while, so it shows all boards
	for _, p := range f.peers() {
		if f.lasts(p.Since, notice) {
			connected = connected || p.Alive
		} else if !p.Alive || p.Settings != f.Settings {
			return false
		}
	}
	return connected && f.Record.Applied.Edition.ID == e.ID
}

func asking(f Facts) Decision {
	t, s := f.Record.Trial, f.State
	if change, attempt := f.nextChange(); change.ID != t.Change.ID || attempt != t.Attempt {
		return f.end(rollout.ResultWithdrawn)
	}
	if f.Lock.heldBy(s.Self.ID, s.Now) {
		if f.obstacle(t.Change).Why != "" || f.busy() != nil {
			return f.end(rollout.ResultWithdrawn)
		}
		return f.begin(t, false)
	}
	// After its reboot, a board that could not store its trial would not know that it has to release the lock.
	forgets, because := f.Unsaved && GoesOnUnsaved(t), whyFull
	if forgets {
		because = "it cannot record the rollout lock on its disk"
	}
	switch d := f.wait(t.Change); {
	case d.Why != "":
		return d
	case !f.full() && !forgets:
		return Decision{Do: TakeLock, Step: rollout.StepWaiting, Why: "requesting the rollout lock"}
	case f.lasts(f.Timers.Next, claimNotice):
		return f.begin(t, true)
	}
	// Of two boards that show a claim at once, each waits for the other, and then the queue decides.
	return Decision{Step: rollout.StepChanging, Why: "this board is telling the others that it goes next, because " + because}
}

// GoesOnUnsaved reports whether the phases of a trial take effect even if the disk refuses them. That holds for a reboot
// of this board alone, which changes nothing that would have to be undone, and may repair the disk.
func GoesOnUnsaved(t rollout.Trial) bool { return t.Change.ID == rollout.LocalReboot }

// begin starts the trial of a board that holds the rollout lock, has claimed it, or is in the holder's batch.
func (f Facts) begin(t rollout.Trial, claimed bool) Decision {
	r := f.Record
	t.Phase, t.Gate, t.Boot, t.Excused, t.Claimed = rollout.Granted, f.Gate.Of(t.Change.Kind), f.Boot, f.excused(),
		claimed
	t.Checks = f.checksBefore(t)
	t.Hosts = !claimed && t.Host == "" && f.mayHost()
	if t.Company = f.hasCompany(); t.Change.Kind == rollout.Settings {
		t.Phase, t.Overlay = rollout.Changing, f.desiredOverlay()
	}
	if rollout.IsRollbackAttempt(t.Attempt) {
		t = t.Failed(rollout.Back, f.rollbackReason(t.Change.To))
	}
	r.Trial = t
	return Decision{Store: &r, Step: rollout.StepChanging}
}

func granted(f Facts) Decision {
	_, failed := f.Record.Journal.Failure(f.Record.Trial.Change)
	needsLock := !f.Record.Trial.Claimed
	switch stage, s := f.stage(), f.State; {
	case failed || f.abandoned() || needsLock && f.Lock.notHeldBy(f.coveringHolder(), s.Now),
		stage != "" && stage != rollout.StageWait && stage != rollout.StageBegin:
		return f.end(rollout.ResultWithdrawn)
	case needsLock && !f.Lock.heldBy(f.coveringHolder(), s.Now):
		// The owner may have freed the lock while this board was away.
		return Decision{Step: rollout.StepChanging, Why: "checking that this board still holds the rollout lock"}
	case stage == rollout.StageBegin:
		return f.enter(rollout.Changing, "")
	}
	return Decision{Step: rollout.StepChanging, Why: f.lockHeld()}
}

func changing(f Facts) Decision {
	t := f.Record.Trial
	switch stage := f.stage(); {
	case t.Change.Kind == rollout.Settings && f.Record.Journal.Desired().ID != t.Overlay.Edition.ID,
		stage == rollout.StageWithdraw:
		return f.end(rollout.ResultWithdrawn)
	case stage == rollout.StageFail:
		return f.fail(f.Request.Reason())
	case stage == rollout.StageHalt:
		return f.giveUp(f.Request.Reason())
	case t.Change.Kind == rollout.Reboot && f.abandoned():
		return f.enter(rollout.Stuck, "the reboot command exited without rebooting the board")
	case f.State.Row == bootstrap.RestartAsked:
		return Decision{Step: rollout.StepChanging, Why: f.restartWaits()}
	}
	return Decision{Step: rollout.StepChanging, Why: f.lockHeld() + " for " + t.Change.String()}
}

// lockHeld says by what right this board changes.
func (f Facts) lockHeld() string {
	if host := f.Record.Trial.Host; host != "" {
		return "this board is in a batch that shares the rollout lock of " + f.names([]string{host})
	}
	if f.Record.Trial.Claimed {
		return "it is this board's turn"
	}
	return "this board holds the rollout lock"
}

// restartWaits describes the pending restart.
func (f Facts) restartWaits() string {
	if why := bootstrap.RestartRefusal(*f.State); why != "" && bootstrap.Role(*f.State) == "voter" {
		return "this board cannot restart safely yet: " + why
	}
	return "the agent on this board is about to restart"
}

// giveUp keeps the lock after a failure that cannot be undone. A package is forbidden too, because a reboot of this
// board may take the lock over and free it.
func (f Facts) giveUp(reason rollout.Reason) Decision {
	d := f.enter(rollout.Stuck, reason.Why)
	d.Store.Trial.Finding = reason.Finding()
	if c := f.Record.Trial.Change; c.Kind == rollout.Package {
		*d.Store = d.Store.WithFailure(c, f.name(f.State.Self.ID), reason.Why)
	}
	return d
}

// fail begins to go back.
func (f Facts) fail(reason rollout.Reason) Decision {
	if f.Record.Trial.Change.Kind == rollout.Reboot {
		return f.giveUp(reason)
	}
	d := f.enter(rollout.Back, reason.Why)
	t := &d.Store.Trial
	t.Finding = reason.Finding()
	t.Undone = t.Change.Kind == rollout.Package && f.Version != t.Change.To
	if t.Change.Kind == rollout.Settings && f.mayNeedItsQuota() {
		d.Store.Applied = f.Fit.Widened
	}
	return d
}

func checking(f Facts) Decision {
	t, stage := f.Record.Trial, f.stage()
	switch {
	case stage == rollout.StageFail:
		return f.fail(f.Request.Reason())
	case stage == rollout.StageHalt:
		return f.giveUp(f.Request.Reason())
	case t.Phase == rollout.Passed && stage == rollout.StageCommit:
		return f.pass()
	case t.Phase == rollout.Passed:
		return Decision{Step: rollout.StepChecking, Why: "the health check has passed with " + t.Change.String()}
	case t.Change.Kind == rollout.Package && f.whyRollBack(t.Change.To) != "":
		return f.fail(f.rollbackReason(t.Change.To))
	case f.lasts(f.Timers.Healthy, t.Gate.HealthyFor) && (!f.mustLead() || f.Timers.led >= t.Gate.HealthyFor):
		if t.Change.Kind == rollout.Package {
			return f.enter(rollout.Passed, "")
		}
		d := f.pass()
		if t.Change.Kind == rollout.Settings {
			*d.Store = d.Store.WithApplied(t.Overlay)
		}
		return d
	case !f.Timers.Healthy.IsZero() && f.mustLead() && !f.State.Etcd.Leader:
		// The guard's deadline ends a trial in which that never works.
		return Decision{Do: TakeLead, Step: rollout.StepChecking,
			Why: "the board is taking over as leader for its health check, because it is the first voter with this version"}
	case !f.Timers.Healthy.IsZero():
		return Decision{Step: rollout.StepChecking, Why: fmt.Sprintf("the board is in its health check, where it "+
			"must stay healthy for %v", plain.Duration(t.Gate.HealthyFor))}
	case f.overdue():
		return f.halted("the board has not become healthy since its reboot: " + f.whyUnhealthy())
	case f.lasts(f.Started, t.Gate.Timeout):
		sick := f.diagnosis()
		if t.Change.Kind == rollout.Settings && sick.Cause == rollout.CauseCluster && f.EtcdCrashes > 0 {
			sick.Cause = rollout.CauseCrash // no cable explains that; root counts the crashes of a package
		}
		sick.Why = fmt.Sprintf("not healthy within %v: %s", plain.Duration(t.Gate.Timeout), sick.Why)
		return f.fail(sick)
	}
	return Decision{Step: rollout.StepChecking, Why: "the board is not healthy yet: " + f.whyUnhealthy()}
}

func back(f Facts) Decision {
	t := f.Record.Trial
	if r := f.Record; f.needsItsQuota() {
		r.Applied = f.Fit.Widened
		return Decision{Store: &r, Step: rollout.StepBack}
	}
	if f.awaitsVerdict() && t.Undone {
		return judgeEdition(f)
	}
	if r := f.Record.WithFailure(t.Change, f.name(f.State.Self.ID), t.Why); !f.awaitsVerdict() && !r.Equal(f.Record) {
		return Decision{Store: &r, Step: rollout.StepBack}
	}
	d := Decision{Step: rollout.StepBack, Why: t.Why}
	switch {
	case f.stage() == rollout.StageHalt:
		return f.giveUp(f.Request.Reason())
	case t.Undone && f.Agreed() && !f.owesProof():
		return f.end(rollout.ResultFailed)
	case !t.Undone && t.Change.Kind == rollout.Settings && !f.serves():
		d.Do = RestartNow
	}
	return d
}

func stuck(f Facts) Decision { return f.halted(f.Record.Trial.Why) }

// halted keeps the lock until the owner frees it, or runs another command on this board.
func (f Facts) halted(why string) Decision {
	r, s := f.Record, f.State
	if f.Lock.notHeldBy(f.coveringHolder(), s.Now) {
		d := f.end(rollout.ResultFailed)
		d.Store.Trial.Why = why
		return d
	}
	if change, attempt := f.nextChange(); attempt != "" && attempt != r.Trial.Attempt && !rollout.IsRollbackAttempt(attempt) {
		if d := f.obstacle(change); d.Why != "" || !f.Lock.heldBy(f.coveringHolder(), s.Now) {
			return Decision{Step: rollout.StepHalted, Why: cmp.Or(d.Why, why), Hint: d.Hint}
		}
		return f.begin(rollout.Trial{Change: change, Attempt: attempt, Host: r.Trial.Host}, false)
	}
	return Decision{Step: rollout.StepHalted, Why: why, Hint: problem.LockStuck.Remedy()}
}

func releasing(f Facts) Decision {
	r, s := f.Record, f.State
	if t := r.Trial; f.Lock.notHeldBy(s.Self.ID, s.Now) {
		if r.Trial = (rollout.Trial{}); t.Batch == "" { // a host has stored its outcome before
			r.Last = rollout.Outcome{Change: t.Change, Attempt: t.Attempt, Result: t.Result, Why: t.Why}
		}
		return Decision{Store: &r}
	}
	d := Decision{Step: rollout.StepChecking, Why: "releasing the rollout lock"}
	if f.Lock.heldBy(s.Self.ID, s.Now) {
		d.Do = ReleaseLock
	} else if r.Trial.Result == rollout.ResultWithdrawn {
		d.Step = rollout.StepSkipped // it probably never had the lock
	}
	return d
}

// RestartRequest returns why the trial needs bootstrap.Decide to restart the agent, or "". For a reboot the agent does
// not follow that decision: it tells root that the board is spared.
func RestartRequest(f Facts) (why string, reboot bool) {
	switch t := f.Record.Trial; {
	case t.Change.Kind == rollout.Settings && t.Phase == rollout.Changing:
		return "this board is applying " + t.Change.String(), false
	case t.Change.Kind == rollout.Settings && t.Phase == rollout.Back && !t.Undone:
		return "this board is rolling back " + t.Change.String(), false
	case t.Change.Kind == rollout.Reboot && t.Phase == rollout.Changing && f.stage() == rollout.StageLeave:
		return "this board is about to reboot", true
	}
	return "", false
}

// MetadataOf returns the part of this board's gossip metadata that concerns rollouts. settings is the Tag of its
// settings.
func MetadataOf(f Facts, d Decision, settings string) rollout.Metadata {
	j, t := f.Record.Journal, f.Record.Trial
	return rollout.Metadata{Settings: settings, Journal: j.Tag(), SignedRequests: j.SignedTag(), Step: d.Step, Kind: d.Kind,
		Claimed: t.Claimed || t.Phase == rollout.Asking && d.Step.Holds(),
		Package: rollout.VersionTag(f.packageAtHand())}
}
