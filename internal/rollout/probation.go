package rollout

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Probation is root's account of a package that it may still take back. Root watches the new version from outside, so
// that needs no quorum and no living agent.
type Probation struct {
	Change  Change `json:"change"`
	Attempt string `json:"attempt"`  // of the upgrade
	OldEtcd int    `json:"old_etcd"` // the minor version of etcd in the old package
	// Left counts the time in which the board is on, because a board's clock may be wrong after a boot.
	Left    time.Duration `json:"left"`
	Crashes int           `json:"crashes"` // of the agent and of etcd
	Board   string        `json:"board"`   // the name that the agent last gave
	// Unprovable says that the old agent takes no report, so a failure has to count without a Proof.
	Unprovable bool `json:"unprovable,omitempty"`
}

const (
	// unsetProbation follows the gate of a version that knows no probation. The profile has the default.
	unsetProbation = 24 * time.Hour
	// maxProbation is root's own bound on what the agent asks for.
	maxProbation = 7 * 24 * time.Hour
	maxCrashes   = 3
	// deadAfter is how long an agent may be silent while systemd tries in vain to start it, or has given up.
	deadAfter = 20 * time.Second
	// hungAfter is how long any agent may be silent. The unit's watchdog gets its chance first.
	hungAfter = 75 * time.Second
	// excusedFor gives an agent that tries new settings the three starts after which it drops them.
	excusedFor = 5 * time.Minute
	// sickAfter is how long a board that is not healthy keeps a version that has failed elsewhere. It gets no turn.
	sickAfter = 30 * time.Second
	// longestStep bounds the time that one look can add: root itself may have stalled.
	longestStep = 10 * time.Second

	probationSuffix = "-probation"
)

// ProbationLength returns how long a package is on probation after this gate.
func (g Gate) ProbationLength() time.Duration {
	return min(max(cmp.Or(g.Probation, unsetProbation), 0), maxProbation)
}

// Request returns what root repeats to the agent. Its attempt is not the upgrade's, so an older agent ignores it.
func (p Probation) Request() Request {
	return Request{Change: p.Change, Attempt: p.Attempt + probationSuffix, Stage: StageWatch, Left: p.Left,
		OldEtcd: p.OldEtcd}
}

// IsRecall reports whether an attempt is that of a probation. Its only trial is the turn to go back.
func IsRecall(attempt string) bool { return strings.HasSuffix(attempt, probationSuffix) }

// Vitals is what the agent tells root about a version on probation.
type Vitals struct {
	Board   string `json:"board"`
	Healthy bool   `json:"healthy"`
	Crashes int    `json:"crashes"` // of etcd under this agent, without those that have a cause outside
	// Excused says that something else would explain a crash now: the disk, or settings on trial.
	Excused   bool   `json:"excused"`
	Recall    string `json:"recall"`    // why this board is to go back in its turn; else ""
	Converted bool   `json:"converted"` // all members have a newer etcd than the old package, which ends the way back
}

// Sight is one look of root at its board. Only Reply matters while the same agent answers.
type Sight struct {
	Reply     Reply     // zero: the agent is silent
	Restarts  int       // systemd's count of its own restarts of the service
	GaveUp    bool      // systemd does not start the service again
	Announced time.Time // when an agent last announced a restart
	// Excused says that the old version would not run either, or that root cannot tell: the owner has stopped the
	// service, or the card takes no writes.
	Excused bool
}

// Watch is a probation, and what root forgets at a reboot.
type Watch struct {
	Probation
	at           time.Time
	last         Sight  // the last one with an answer
	run          string // of the agent that answered last; unlike last, it outlives an excused silence
	silent, sick time.Duration
}

// Knows reports whether a reply is from the agent that answered last.
func (w Watch) Knows(r Reply) bool { return r.Run != "" && r.Run == w.last.Reply.Run }

// See takes one look into account. The reason is zero unless root must go back now.
func (w Watch) See(now time.Time, s Sight) (Watch, Reason) {
	w, reason := w.see(now, s)
	if w.Unprovable && reason.Cause.Evidence() == Suspect {
		reason.Cause = CauseChange
	}
	return w, reason
}

func (w Watch) see(now time.Time, s Sight) (Watch, Reason) {
	var passed time.Duration
	if !w.at.IsZero() {
		passed = now.Sub(w.at)
	}
	w.at, w.Left = now, max(w.Left-passed, 0)
	step, r := min(passed, longestStep), s.Reply
	switch {
	case w.Left == 0:
		return w, Reason{}
	case r.Run == "":
		return w.silence(step, s)
	case r.Version != w.Change.To: // the old agent waits for its restart
		w.last, w.run, w.silent = s, r.Run, 0
		return w, Reason{}
	case r.Vitals.Converted:
		w.Left = 0
		return w, Reason{}
	}
	w.Crashes += w.crashesUntil(s)
	if !w.Knows(r) {
		w.last = s
	}
	w.last.Reply, w.run, w.Board, w.silent = r, r.Run, r.Vitals.Board, 0
	if w.sick += step; r.Vitals.Healthy || r.Vitals.Recall == "" {
		w.sick = 0
	}
	switch {
	case w.Crashes >= maxCrashes:
		return w, Reason{CauseCrash, fmt.Sprintf("it crashed %d times", w.Crashes)}
	case r.Phase == Back || w.sick >= sickAfter:
		return w, Reason{CauseRecalled, cmp.Or(r.Vitals.Recall, r.Why)}
	}
	return w, Reason{}
}

func (w Watch) silence(step time.Duration, s Sight) (Watch, Reason) {
	if s.Excused {
		w.silent, w.last = 0, Sight{Restarts: s.Restarts}
		return w, Reason{}
	}
	w.silent += step
	switch dead := s.GaveUp || s.Restarts-w.last.Restarts >= maxCrashes; {
	case w.last.Reply.Vitals.Excused && w.silent < excusedFor:
	case dead && w.silent >= deadAfter:
		return w, Reason{CauseSilent,
			fmt.Sprintf("its agent did not answer for %v, and systemd could not start it", deadAfter)}
	case w.silent >= hungAfter:
		return w, Reason{CauseSilent, fmt.Sprintf("its agent did not answer for %v", hungAfter)}
	}
	return w, Reason{}
}

// crashesUntil counts the crashes between the last answer and this one.
func (w Watch) crashesUntil(s Sight) int {
	before, now := w.last.Reply, s.Reply
	switch {
	case before.Vitals.Excused || now.Vitals.Excused || s.Excused:
		return 0
	case w.Knows(now):
		return max(now.Vitals.Crashes-before.Vitals.Crashes, 0)
	case w.run == "" || w.run == now.Run:
		return 0 // the crashes under this agent may have been counted or excused
	case before.Version == w.Change.To && s.Restarts > w.last.Restarts && s.Announced.Equal(w.last.Announced):
		// The agent crashed too: `systemctl restart` resets the count, and the agent announces a restart of its own.
		return now.Vitals.Crashes + 1
	}
	return now.Vitals.Crashes
}
