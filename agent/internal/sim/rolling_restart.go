package sim

import (
	"fmt"
	"time"

	"muster/bootstrap"
)

// maxLockHeld is how long a board may keep the restart lock while it is healthy.
const maxLockHeld = 15 * time.Second

// checkLockReleased wants who is well, and has nothing to go down for, to let others go.
func (a *agent) checkLockReleased() {
	s := a.server
	well := s != nil && s.ready && a.healthy() && a.state.Row == bootstrap.Restart &&
		bootstrap.PendingRestart(a.state).Since.IsZero()
	if !well || !a.w.fabric.pastOf(s.dir.cluster).owns(s.id, a.w.now) {
		a.keeps = 0
		return
	}
	if a.keeps == 0 {
		a.keeps = a.w.now
	}
	if a.w.now-a.keeps > maxLockHeld {
		a.w.broke(fmt.Sprintf("restart lock: %s is healthy and keeps the lock", a.b.name()))
	}
}

// restartAgent stops the agent cleanly, and it is then restarted.
func (a *agent) restartAgent() {
	a.checkLock()
	a.steps(func() { a.halt(false) }, func() {
		a.stopsCleanly = true
		a.b.kill(time.Second + a.w.some(2*time.Second))
	})
}

// checkLock checks rule 4 for a voter that goes down by itself: it must hold the restart lock.
func (a *agent) checkLock() {
	s := a.server
	if s == nil || !s.ready || !a.healthy() || s.list.voters() < 2 || a.claimsAlone() {
		return
	}
	if p := a.w.fabric.pastOf(s.dir.cluster); p.leases[restartLock].board != a.b.n ||
		p.left(restartLock, a.w.now) == 0 {
		a.w.broke(fmt.Sprintf("rule 4: %s, a voter, goes down without the restart lock", a.b.name()))
	}
}
