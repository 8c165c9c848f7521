package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"muster/cmd/agent/internal/rollouts/trial"
	"muster/internal/plain"
	"muster/internal/rollout"
)

// Note is the guard's task and its progress. Each step is stored before it takes effect.
type Note struct {
	Attempt  trial.Attempt `json:"attempt"`
	Gate     rollout.Gate  `json:"gate"`
	OldEtcd  int           `json:"old_etcd"` // the minor version of etcd in the old package
	Rehearse bool          `json:"rehearse"` // the old version has restored a snapshot here, so the new one must too
	Step     Step          `json:"step"`
	Starts   int           `json:"starts"`          // of the guard, with the new package installed
	Why      string        `json:"why"`             // the upgrade has failed
	Cause    rollout.Cause `json:"cause,omitempty"` // of Why
	Trouble  string        `json:"trouble"`         // what holds up the present step
	Ended    bool          `json:"ended"`           // only tidying is left; Step is the outcome
	// Unreported says that the agent may have no trial in which to note the failure. Board is its name, if known.
	Unreported bool   `json:"unreported,omitempty"`
	Board      string `json:"board,omitempty"`
	// Conditions are those under which the new version has run; "" once the proof is over, or if there can be none.
	Conditions string `json:"conditions,omitempty"`
}

func (n Note) reason() rollout.Reason { return rollout.Reason{Cause: n.Cause, Why: n.Why} }

// proves reports whether the guard still has to see if the old version works.
func (n Note) proves() bool {
	return n.Step == WentBack && n.Conditions != "" && n.Cause.Evidence() == rollout.Suspect
}

// Step is how far an upgrade has come.
type Step string

// The steps. An upgrade ends in one of the last four.
const (
	Ready      Step = "ready"      // nothing has changed
	Installing Step = "installing" // dpkg installs the new package
	Checking   Step = "checking"   // the restart and the health gate
	GoingBack  Step = "going-back" // dpkg installs the old package
	Passed     Step = "passed"     // the new version stays
	WentBack   Step = "went-back"  // the old package is installed
	Withdrawn  Step = "withdrawn"  // nothing was installed
	Halted     Step = "halted"     // the new version failed, and etcd has converted the data
)

// action is what the guard does beside repeating its request to the agent.
type action string

const (
	wait         action = ""
	lockDpkg     action = "lock-dpkg" // and see that the old package is still installed
	installNew   action = "install-new"
	askRestart   action = "ask-restart"
	rehearse     action = "rehearse"
	inspect      action = "inspect" // stop the service, and fail with errConverted if the old etcd cannot read the data
	report       action = "report"  // stop the service, and write the failure into its journal
	installOld   action = "install-old"
	forceRestart action = "force-restart"
)

const (
	// margin is added to the gate for the end of the old agent and the start of the new one.
	margin = 20 * time.Second
	// lastStart is the start of the guard that fails the upgrade: a package that crashes the board meets no timeout.
	lastStart = 3
	// beginPatience is how long the rollout lock is kept while apt is at work or the agent is silent.
	beginPatience = 10 * time.Minute
	// restartGrace is how long a restart that postinst has asked for may take before the guard helps.
	restartGrace = 10 * time.Second
	// retryPause is the pause after dpkg has failed to install the old package.
	retryPause = 30 * time.Second
)

var (
	errDpkgBusy  = errors.New("apt or dpkg is running on this board")
	errConverted = errors.New("a rollback is not possible, because etcd has already converted the data to its new version")
)

// guard is the note, and what a guard forgets when it restarts.
type guard struct {
	Note
	since     time.Time // when the clock of this step started
	seen      time.Time // since when the agent of the replaced package has waited for its restart
	oldRun    string    // Reply.Run of that agent
	retry     time.Time // of installOld
	restarted bool      // this step has forced a restart
	asked     bool      // or asked for one
	answered  bool      // the new agent has answered
	inspected bool
	proof     rollout.Proof
}

// start returns the guard for a note that was found on disk.
func start(n Note, now time.Time) guard {
	g := guard{Note: n, since: now}
	switch n.Step {
	case Installing:
		// The package may have been the cause, so this stops the rollout. The agent cannot know the reason.
		g.Unreported = true
		return g.goBack(now, rollout.CauseInstall, rollout.WhyInterrupted)
	case Checking:
		if g.Starts++; g.Starts >= lastStart {
			return g.goBack(now, rollout.CausePower,
				fmt.Sprintf(rollout.WhyRebooted+" %d times without passing the health check", g.Starts))
		}
	}
	return g
}

func (g guard) enter(s Step, now time.Time, why string) guard {
	n := g.Note
	n.Step, n.Why, n.Trouble = s, why, ""
	return guard{Note: n, since: now}
}

func (g guard) goBack(now time.Time, cause rollout.Cause, why string) guard {
	g.Cause = cmp.Or(cause, rollout.CauseUnknown)
	return g.enter(GoingBack, now, why)
}

// witness adds a look at the old version to the proof.
func (g guard) witness(now time.Time, s rollout.ProofSight) guard {
	proof, reason, over := g.proof.See(now, g.Attempt.Change, g.reason(), s)
	if g.proof = proof; over {
		g.Cause, g.Why, g.Conditions = reason.Cause, reason.Why, ""
	}
	return g
}

// stage returns what the guard asks of the agent.
func (g guard) stage() rollout.Stage {
	switch g.Step {
	case Passed:
		return rollout.StageCommit
	case GoingBack, WentBack:
		return rollout.StageFail
	case Withdrawn:
		return rollout.StageWithdraw
	case Halted:
		return rollout.StageHalt
	}
	return rollout.StageBegin
}

// next decides on the agent's reply to stage. The reply is zero if the agent is silent.
func (g guard) next(now time.Time, r rollout.Reply) (guard, action) {
	answers := r.Run != ""
	over := answers && r.Phase == "" // the agent has ended the trial, or does not know it
	switch g.Step {
	case Ready:
		switch {
		case over:
			return g.enter(Withdrawn, now, "the board no longer holds the rollout lock, probably because the rollout "+
				"was cancelled"), wait
		case r.Stopped != "":
			return g.enter(Withdrawn, now, r.Stopped), wait
		case now.Sub(g.since) >= beginPatience:
			return g.enter(Withdrawn, now, cmp.Or(g.Trouble, "the agent is not responding")), wait
		case r.Phase == rollout.Changing:
			return g, lockDpkg
		}
	case Installing:
		return g, installNew
	case Checking:
		return g.check(now, r)
	case GoingBack:
		switch {
		case now.Before(g.retry):
		case g.Unreported && answers:
			g.Unreported = false
		case g.Unreported:
			return g, report
		case g.Attempt.Change.Etcd > g.OldEtcd && !g.inspected:
			return g, inspect
		default:
			return g, installOld
		}
	case WentBack:
		return g.awaitOld(now, r)
	case Passed:
		g.Ended = over || r.Phase == rollout.Back // Back: the owner has installed another version since
	case Withdrawn:
		g.Ended = over || r.Phase == rollout.Releasing
	case Halted:
		if !g.restarted && !answers {
			return g, forceRestart // inspect has stopped the service
		}
		// The owner may have to repair an agent that never answers, and the guard must not be in the way.
		g.Ended = over || r.Phase == rollout.Stuck || now.Sub(g.since) >= cmp.Or(g.Gate.Timeout, time.Minute)
	}
	return g, wait
}

// awaitOld sees to it that the old agent runs again. It gives up rather than stand in the way of the owner's repair.
func (g guard) awaitOld(now time.Time, r rollout.Reply) (guard, action) {
	g.oldRun, g.seen = cmp.Or(g.oldRun, r.Run), cmp.Or(g.seen, g.since)
	switch {
	case r.Run != "" && r.Version != g.Attempt.Change.To:
		told := r.Phase == "" || r.Phase == rollout.Back || r.Phase == rollout.Releasing
		g.Ended, g.Trouble = told && !g.proves(), ""
	case r.Run != "" && r.Run != g.oldRun:
		g.Ended, g.Trouble = true, "version "+r.Version+" has been installed again since then, for example with apt. "+
			"That version is running now, and this upgrade has ended without checking it again"
	case r.Serves:
		// A healthy voter restarts under the restart lock.
		if g.since = now; !g.asked && now.Sub(g.seen) >= restartGrace {
			return g, askRestart
		}
	case !g.restarted && now.Sub(g.since) >= restartGrace:
		return g, forceRestart
	case now.Sub(g.since) >= beginPatience:
		g.Ended, g.Trouble = true, "the agent does not respond with that version either"
	}
	return g, wait
}

// check follows the restart and the health gate.
func (g guard) check(now time.Time, r rollout.Reply) (guard, action) {
	// An agent that has never answered is not in the middle of proving healthy, and its board is down meanwhile.
	limit := g.Gate.Timeout + margin
	if g.answered = g.answered || r.Run != "" && r.Phase != rollout.Changing; g.answered {
		limit += g.Gate.HealthyFor
	}
	switch {
	case r.Phase == rollout.Passed && g.Rehearse:
		return g, rehearse
	case r.Phase == rollout.Passed:
		return g.enter(Passed, now, ""), wait
	case r.Phase == rollout.Back || r.Result != "":
		return g.goBack(now, r.Cause, cmp.Or(r.Why, "the agent on this board ended the new version's health check "+
			"without giving a reason")), wait
	case r.Phase == rollout.Changing && g.oldRun != "" && r.Run != g.oldRun:
		return g.goBack(now, rollout.CauseInstall,
				"after its restart the agent runs version "+r.Version+" instead of the version that was just installed"),
			wait
	case r.Phase == rollout.Changing:
		// The old agent waits for the restart lock, and the new version is not to blame for that time.
		if g.since = now; g.oldRun == "" {
			g.oldRun, g.seen = r.Run, now
		}
		if !g.asked && now.Sub(g.seen) >= restartGrace {
			return g, askRestart // postinst does not ask under a policy-rc.d
		}
	case now.Sub(g.since) < limit:
	case r.Run == "":
		return g.goBack(now, rollout.CauseSilent,
			fmt.Sprintf("its agent did not answer within %v", plain.Duration(limit))), wait
	default:
		return g.goBack(now, r.Cause, fmt.Sprintf("not healthy within %v: %s", plain.Duration(limit), r.Why)), wait
	}
	return g, wait
}

// after returns the guard once an action has ended with err.
func (g guard) after(did action, now time.Time, err error) guard {
	if errors.Is(err, errDpkgBusy) {
		g.Trouble = err.Error()
		return g
	}
	switch did {
	case lockDpkg:
		if err != nil {
			return g.enter(Withdrawn, now, err.Error())
		}
		return g.enter(Installing, now, "")
	case installNew:
		if err != nil {
			return g.goBack(now, rollout.CauseInstall, err.Error())
		}
		g.Starts = 1
		return g.enter(Checking, now, "")
	case rehearse:
		if err != nil {
			// The old version has restored it just before.
			return g.goBack(now, rollout.CauseChange, "it cannot restore a snapshot: "+err.Error())
		}
		return g.enter(Passed, now, "")
	case inspect:
		if errors.Is(err, errConverted) {
			return g.enter(Halted, now, g.Why+", and "+err.Error())
		}
		// Going back is safe even if the data could not be read: an agent never starts etcd on data of a newer one.
		g.inspected = true
	case report:
		g.Unreported = false // going back matters more, and the old agent is told again
	case installOld:
		if err == nil {
			return g.enter(WentBack, now, g.Why)
		}
		g.Trouble, g.retry = err.Error(), now.Add(retryPause)
	case askRestart:
		g.asked = err == nil
	case forceRestart:
		if g.restarted = true; err != nil {
			g.Trouble = err.Error()
		}
	}
	return g
}
