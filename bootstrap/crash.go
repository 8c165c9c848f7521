package bootstrap

import (
	"fmt"
	"time"
)

// etcdStatus says how the etcd process of this board is doing.
func etcdStatus(s State, row Row, say string) Action {
	a := Action{Do: Wait, Row: row, Why: say}
	switch s.Etcd.Proc {
	case ProcStarting:
		a.Why = say + "; etcd is starting"
		a.WaitsFor = []string{"etcd"}
	case ProcBackoff:
		switch s.Etcd.Fault {
		case FaultFull:
			a.Row, a.Hint = DiskFull, "make room on the disk; nothing is lost, and etcd restarts automatically"
		case FaultReadOnly:
			a.Row, a.Hint = DiskReadOnly, "the kernel makes a failing card read-only: look at its log, and mount the "+
				"file system for writing or change the card; etcd restarts automatically"
		case FaultPort:
			a.Hint = "another process listens on etcd's port: end it, or name another port in every profile; etcd " +
				"restarts automatically"
		case FaultIO:
			a.Hint = "the card answers with errors: change it soon; etcd restarts automatically"
		default:
			a.Hint = "it restarts automatically; the log has its last lines"
		}
		a.Why = fmt.Sprintf("etcd ended by itself %s: %s", times(s.Etcd.Crashes), orUnknown(s.Etcd.LastWords))
		a.WaitsFor = []string{"etcd"}
		a.Again = max(s.Etcd.RetryAt.Sub(s.Now), time.Millisecond)
	case ProcUnknown:
		a.Why = say + "; whether etcd runs is not known yet"
	}
	return a
}

// How long a board waits before it starts an etcd again that ended by itself.
const (
	backoffFirst = time.Second
	backoffMax   = time.Minute
)

// Backoff counts an end of etcd without an order, and says how long the board waits before the next start. Only an etcd
// that served for long begins a new count: one that dies each time it is ready must not be an election a second.
// lasting says that what it died of does not pass by itself.
func Backoff(before int, served time.Duration, lasting bool) (crashes int, wait time.Duration) {
	if served > backoffMax {
		before = 0
	}
	crashes = before + 1
	if lasting || crashes > 6 {
		return crashes, backoffMax
	}
	return crashes, min(backoffFirst<<(crashes-1), backoffMax)
}

// wedgedAfter is how long an etcd that was ready may answer nothing before it is killed:
// a slow card stalls it for seconds, and it can be of no use to anybody for minutes only
// if nothing else would ever end it.
const wedgedAfter = 2 * time.Minute

// wedged reports whether the running etcd answers nothing for so long that it is killed. Where
// that did not help, the question may be at fault and not the answer, and members that
// serve others well would be killed again and again: so each further time takes twice as
// long, up to an hour.
//
// An etcd whose access control refuses this board's agent is not wedged: it works for others.
func wedged(s State) bool {
	if s.Etcd.ShutOut {
		return false
	}
	after := min(wedgedAfter<<min(s.Wedged, 5), time.Hour)
	return s.Etcd.Proc == ProcRunning && !s.Unanswered.IsZero() && s.Now.Sub(s.Unanswered) >= after
}
