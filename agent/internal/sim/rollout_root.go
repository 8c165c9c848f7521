package sim

import (
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// job is one run of `agent reboot` or `agent upgrade`. It ends with a power cut, unless the guard's note is on the
// disk.
type job struct {
	rollout.Request
	boot      int
	noted     bool
	dpkg      int           // seconds that it has run
	heard     time.Duration // when the agent answered last
	rebooting bool

	proves   bool // the guard has yet to see whether the old version works
	failedIn int  // the boot
	restarts int  // by systemd, of an old agent that cannot start
	proof    rollout.Proof
}

// fail has the guard go back.
func (j *job) fail(b *board, r rollout.Reason) {
	j.Stage, j.Cause, j.Why = rollout.StageFail, r.Cause, r.Why
	j.proves, j.failedIn = r.Cause.Evidence() == rollout.Suspect, b.boots
}

// witness is the guard's look at the old version.
func (j *job) witness(b *board, reply rollout.Reply) {
	proof, reason, over := j.proof.See(b.w.time(), j.Change, j.Reason(),
		rollout.ProofSight{Reply: reply, Restarts: j.restarts, Same: b.boots == j.failedIn})
	j.proof, j.Cause, j.Why, j.proves = proof, reason.Cause, reason.Why, !over
}

// dpkgTakes is in seconds. The new program is in place after the first.
const dpkgTakes = 3

// root is a second of root's work on a board. The command is run on all boards at once, and again until it succeeds.
func (w *World) root(b *board) {
	w.after(time.Second, func() { w.root(b) })
	if !b.power {
		return
	}
	d := b.disk
	if j := d.job; j != nil && j.boot != b.boots {
		if j.boot, j.heard = b.boots, w.now; !j.noted {
			d.job = nil
		} else if j.dpkg < dpkgTakes {
			j.fail(b, rollout.Reason{Cause: rollout.CauseInstall, Why: rollout.WhyInterrupted})
		}
	}
	w.strike(b)
	w.watchProbation(b)
	if d.job == nil && d.changedIn == 0 {
		w.seq++
		d.job = &job{Change: w.rolling.change, Attempt: itoa(w.seq), Stage: rollout.StageWait,
			boot: b.boots}
	}
	j := d.job
	if j == nil || j.rebooting {
		return
	}
	if j.Stage == rollout.StageFail {
		d.changedIn, d.installed = 0, installed{}
		b.boot()
	}
	r := b.running()
	if r == nil {
		if j.proves && w.isFaulty(b) {
			j.restarts++
			j.witness(b, rollout.Reply{})
		}
		if j.noted && j.Stage == rollout.StageBegin && w.now-j.heard > w.rolling.gate.Timeout {
			j.fail(b, rollout.Reason{Cause: rollout.CauseSilent, Why: "the agent does not answer"})
		}
		return
	}
	j.heard = w.now
	switch reply := r.answer(j.Request); {
	case !b.power:
	case j.proves && reply.Version == b.version():
		j.witness(b, reply)
	case j.Stage == rollout.StageFail && reply.Phase == "" && reply.Version == b.version(),
		j.Stage != rollout.StageFail && reply.Result != "" || reply.Refusal != "":
		d.job = nil
	case j.Stage == rollout.StageWait:
		if reply.Phase == rollout.Granted {
			j.Stage, j.noted = rollout.StageBegin, j.Change.Kind == rollout.Package
		}
	case j.Change.Kind == rollout.Package:
		r.guard(j, reply)
	case reply.Spared:
		j.rebooting = true
		r.later(w.some(3*time.Second), func() {
			r.halt(false)
			r.stopsCleanly = true
			w.off(b, 5*time.Second+w.some(20*time.Second),
				func() {})
		})
		w.after(4*time.Second, func() { j.rebooting = false })
	case reply.Phase == rollout.Changing && j.Stage == rollout.StageBegin:
		j.Stage, d.changedIn = rollout.StageLeave, b.boots // the command has installed a kernel
	}
}

// guard installs the package, waits for the verdict, and puts the old package back after a failure.
func (r *roller) guard(j *job, reply rollout.Reply) {
	b := r.b
	switch {
	case j.Stage == rollout.StageBegin && reply.Phase == rollout.Back:
		j.fail(b, rollout.Reason{Cause: reply.Cause, Why: reply.Why})
	case j.Stage == rollout.StageBegin && reply.Phase == rollout.Passed:
		j.Stage = rollout.StageCommit
	case j.Stage == rollout.StageBegin && j.dpkg == 0 && reply.Phase != rollout.Changing:
		// The agent has yet to agree, or is giving the lock back.
	case j.Stage == rollout.StageBegin && j.dpkg < dpkgTakes:
		if j.dpkg, b.disk.changedIn = j.dpkg+1, b.boots; j.dpkg == dpkgTakes {
			b.disk.installed.watch.Probation = rollout.Probation{Change: j.Change, Attempt: j.Attempt,
				OldEtcd: r.state.Self.Etcd, Left: reply.Gate.ProbationLength()}
		}
	case reply.Version == b.version():
	case j.Stage == rollout.StageFail && !reply.Serves:
		b.kill(time.Second)
	case r.restart.Since.IsZero():
		r.restart = bootstrap.RestartRequest{Since: r.w.time(), Why: "another version is installed"}
	}
}

// version is that of the installed package.
func (b *board) version() string {
	if c := b.w.rolling.change; c.Kind == rollout.Package && b.disk.changedIn > 0 {
		return c.To
	}
	return "1"
}
