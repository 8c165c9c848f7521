package rollout

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// Probation is the state of the rollback window, the time after an upgrade in which a board still rolls back if the new
// version fails. A root process stores it, and watches the new version from outside. The rollback therefore needs
// neither a quorum nor a working agent.
type Probation struct {
	Change  Change `json:"change"`
	Attempt string `json:"attempt"`  // the Request.Attempt of the upgrade
	OldEtcd int    `json:"old_etcd"` // the minor version of etcd in the old package
	// Left is the remaining length of the window. It is counted in uptime, because a board's clock may be wrong after a
	// boot.
	Left    time.Duration `json:"left"`
	Crashes int           `json:"crashes"` // how often the agent and etcd have crashed in total
	Board   string        `json:"board"`   // the board's name, as the agent last reported it
}

const (
	// unsetProbation is the length of the rollback window if root's note.json has none, as in those that 0.1.0 stored.
	// The default for all other cases is defined by the profile.
	unsetProbation = 24 * time.Hour
	// maxProbation is the longest rollback window that root allows, whatever the agent asks for.
	maxProbation = 7 * 24 * time.Hour
	maxCrashes   = 3
	// deadAfter is how long the agent may fail to respond while systemd keeps failing to start it, or has given up.
	deadAfter = 20 * time.Second
	// hungAfter is how long the agent may fail to respond in any other case. It is long enough for the unit's watchdog
	// to act first.
	hungAfter = 75 * time.Second
	// excusedFor is how long the agent may fail to respond while something else would explain it. That gives an agent
	// that is trying new settings time for the three starts after which it rolls them back.
	excusedFor = 5 * time.Minute
	// sickAfter is how long an unhealthy board keeps a version that has failed elsewhere. It then rolls back without
	// the rollout lock, which an unhealthy board would not get.
	sickAfter = 30 * time.Second
	// longestStep is the most time that one observation can add to the timers above, because the root process itself
	// may have been stalled.
	longestStep = 10 * time.Second

	probationSuffix = "-probation"
)

// ProbationLength returns the length of the rollback window that follows this health check of a package.
func (g Gate) ProbationLength() time.Duration {
	return min(max(cmp.Or(g.Probation, unsetProbation), 0), maxProbation)
}

// Request returns the request that root keeps sending to the agent during the rollback window. Its Attempt differs from
// that of the upgrade, so that the agent tells the two apart.
func (p Probation) Request() Request {
	return Request{Change: p.Change, Attempt: p.Attempt + probationSuffix, Stage: StageWatch, Left: p.Left,
		OldEtcd: p.OldEtcd}
}

// IsRollbackAttempt reports whether an attempt belongs to a rollback window. In such an attempt, the board takes the
// lock only in order to roll back a version that has failed elsewhere.
func IsRollbackAttempt(attempt string) bool { return strings.HasSuffix(attempt, probationSuffix) }

// Vitals is what the agent reports to root about the new version during the rollback window.
type Vitals struct {
	Board   string `json:"board"`
	Healthy bool   `json:"healthy"`
	// Crashes counts etcd's crashes since this agent started, except for those with an external cause.
	Crashes int `json:"crashes"`
	// Excused is true if something other than the version would explain a crash now, such as a disk fault or new
	// settings that are being tried.
	Excused bool `json:"excused"`
	// WhyRollBack says why this board should roll back once it gets the lock. It is "" if the board should not.
	WhyRollBack string `json:"recall"`
	// Converted is true if all members run a newer etcd than the old package has, which makes a rollback impossible.
	Converted bool `json:"converted"`
}

// Sight is one observation of the board by root. As long as the same agent process responds, only Reply matters.
type Sight struct {
	Reply     Reply     // zero if the agent did not respond
	Restarts  int       // how often systemd has restarted the service automatically
	GaveUp    bool      // systemd has stopped trying to start the service
	Announced time.Time // when an agent last announced a restart
	// Excused is true if the old version would not run either, or if root cannot tell. That is the case if the operator
	// has stopped the service, or if the disk does not accept writes.
	Excused bool
}

// Watch combines the stored state of a rollback window with the state that root keeps only in memory, and loses at a
// reboot.
type Watch struct {
	Probation
	at   time.Time
	last Sight // the last observation in which the agent responded
	// run is the Reply.Run of the agent that responded last. Unlike last, it is kept while the agent has an excuse for
	// not responding.
	run          string
	silent, sick time.Duration
}

// Knows reports whether a reply comes from the same agent process as the previous one.
func (w Watch) Knows(r Reply) bool { return r.Run != "" && r.Run == w.last.Reply.Run }

// See updates the watch with one observation. The reason is zero unless root must roll back now.
func (w Watch) See(now time.Time, s Sight) (Watch, Reason) {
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
	case r.Version != w.Change.To: // the old agent is still running, and waits for its restart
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
	if w.sick += step; r.Vitals.Healthy || r.Vitals.WhyRollBack == "" {
		w.sick = 0
	}
	switch {
	case w.Crashes >= maxCrashes:
		return w, Reason{CauseCrash, fmt.Sprintf("it crashed %d times", w.Crashes)}
	case r.Phase == Back || w.sick >= sickAfter:
		return w, Reason{CauseFailedElsewhere, cmp.Or(r.Vitals.WhyRollBack, r.Why)}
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

// crashesUntil counts the crashes between the agent's previous response and this one.
func (w Watch) crashesUntil(s Sight) int {
	before, now := w.last.Reply, s.Reply
	switch {
	case before.Vitals.Excused || now.Vitals.Excused || s.Excused:
		return 0
	case w.Knows(now):
		return max(now.Vitals.Crashes-before.Vitals.Crashes, 0)
	case w.run == "" || w.run == now.Run:
		return 0 // this agent's crashes may already have been counted or excused
	case before.Version == w.Change.To && s.Restarts > w.last.Restarts && s.Announced.Equal(w.last.Announced):
		// The agent itself has crashed too. The restart was not deliberate, because `systemctl restart` resets
		// systemd's count, and the agent announces its own restarts.
		return now.Vitals.Crashes + 1
	}
	return now.Vitals.Crashes
}
