package bootstrap

import (
	"fmt"
	"time"

	"muster/internal/problem"
)

// etcdStatus reports the state of the local etcd process, with a remedy if it has crashed.
func etcdStatus(s State, row Row, say string) Action {
	a := Action{Do: Wait, Row: row, Why: say}
	switch s.Etcd.Proc {
	case ProcStarting:
		a.Why = say + ". etcd is starting"
		a.WaitsFor = []string{"etcd"}
	case ProcBackoff:
		a.Why = fmt.Sprintf("etcd exited unexpectedly %s: %s", times(s.Etcd.Crashes), orUnknown(s.Etcd.LastWords))
		switch s.Etcd.Fault {
		case FaultFull:
			fault, _ := s.Disk.Shortage.Words()
			a.Row, a.Why = DiskFull, "the disk "+fault+": "+a.Why
			a = a.advise(s.Disk.Shortage.Remedy())
		case FaultReadOnly:
			a.Row = DiskReadOnly
			a = a.advise(problem.CardReadOnly.Remedy().Then(problem.EtcdRestarts.Remedy()))
		case FaultPort:
			a = a.advise(problem.EtcdPortTaken.Remedy().Then(problem.EtcdRestarts.Remedy()))
		case FaultIO:
			a = a.advise(problem.CardFails.Remedy().Then(problem.EtcdRestarts.Remedy()))
		case FaultMemory:
			a = a.advise(problem.FreeMemory.Remedy().Then(problem.EtcdRestarts.Remedy()))
			if len(starvedQuorum(s)) > 0 {
				a = a.advise(problem.VotersStarved.Remedy())
			}
		case FaultDamaged:
			a = a.advise(problem.EtcdCrashes.Remedy())
			if s.Etcd.Crashes > 2 { // a quorum of the others would have answered by now
				a = a.advise(problem.EtcdRestarts.Remedy().Then(damageRemedy(s)))
			}
		default:
			a = a.advise(problem.EtcdCrashes.Remedy())
		}
		a.WaitsFor = []string{"etcd"}
		a.Again = max(s.Etcd.RetryAt.Sub(s.Now), time.Millisecond)
	case ProcUnknown:
		a.Why = say + ". Checking whether etcd is running"
	}
	return a
}

// Bounds of the back-off before a crashed etcd is restarted.
const (
	backoffFirst = time.Second
	backoffMax   = time.Minute
)

// Backoff counts a crash of etcd and returns the delay before the next start. The count resets only after etcd has
// served for a while, or an etcd that crashes as soon as it is ready would cause an election every second. lasting
// marks a cause that does not clear by itself.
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

// wedgedAfter is how long an etcd that was ready may be unresponsive before it is killed. A slow card stalls etcd for
// seconds, not for minutes.
const wedgedAfter = 2 * time.Minute

// wedged reports whether the running etcd has been unresponsive long enough to be killed. The limit doubles with each
// kill that did not help, up to an hour: the probe may be at fault, and healthy members would be killed over and over.
//
// An etcd whose access control refuses the agent still serves other clients, and is not wedged.
func wedged(s State) bool {
	if s.Etcd.ShutOut {
		return false
	}
	after := min(wedgedAfter<<min(s.Wedged, 5), time.Hour)
	return s.Etcd.Proc == ProcRunning && !s.Unanswered.IsZero() && s.Now.Sub(s.Unanswered) >= after
}
