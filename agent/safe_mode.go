package agent

import (
	"errors"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// answerGrace lets the answer to a request reach its client before the agent closes the socket.
const answerGrace = time.Second

// runSafeMode runs an agent whose board.json is damaged, or whose state directory has a file of a newer format. The
// agent serves its sockets, but starts no etcd and makes no promises. It returns ErrRestart when the cause is gone or a
// restart is requested, as the package does after installing another version. It exits normally when down is closed.
func (a *Agent) runSafeMode(down <-chan struct{}, cause error) error {
	a.clearSlot()
	var restart <-chan time.Time
	look := time.Tick(diskRecheck)
	for needsSafeMode(cause) {
		self := bootstrap.Self{Name: a.board.host, Damage: cause.Error()}
		if errors.Is(cause, wholefile.ErrNewer) {
			self.Damage, self.Newer = "", cause.Error()
		}
		a.board.state = bootstrap.Fold(a.board.state, bootstrap.Observation{Now: time.Now(), Self: self})
		act := bootstrap.Decide(a.board.state)
		a.board.notifySystemd(act)
		a.reports.decided(act, "none", a.board.state.Warnings)
		a.board.state = a.board.state.Note(act)
		a.publish(act)
		select {
		case <-down:
			return a.board.notify.Stopping()
		case <-restart:
			return ErrRestart
		case o := <-a.server.Requests:
			if o.Kind != bootstrap.RequestRestart {
				o.Answer <- problem.RequestRefused.Found(act.Why)
				break
			}
			o.Answer <- problem.Problem{}
			restart, look = time.After(answerGrace), nil
		case boards := <-a.server.RollCalls:
			boards <- nil
		case <-look:
			if self.Newer != "" {
				cause = a.board.dir.CheckFormats()
			} else {
				_, cause = a.board.dir.Identity()
			}
		}
	}
	return ErrRestart
}

// needsSafeMode reports whether an error of the state directory prevents normal operation but not serving the sockets.
func needsSafeMode(err error) bool {
	return errors.Is(err, wholefile.ErrDamaged) || errors.Is(err, wholefile.ErrNewer)
}
