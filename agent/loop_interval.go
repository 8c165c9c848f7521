package agent

import (
	"time"

	"muster/bootstrap"
)

// pause returns how long the loop may sleep after an action, at most limit, and how long it rests; see restTime.
func (a *Agent) pause(act bootstrap.Action, limit time.Duration, shutsDown bool) (sleep, rest time.Duration) {
	s := a.board.state
	if s.Plan == nil && a.fleet != nil && a.fleet.agree.machine.Chosen() != nil {
		return 0, 0 // the action chose the plan: a fleet of one waits for no peer
	}
	sleep = idle
	if !shutsDown {
		if act.Do == bootstrap.Wait && s.Disk.State == bootstrap.DiskEmpty && !a.etcd.Alive() && !a.rollout.InTrial {
			rest = restTime(s)
		}
		if sleep = max(sleep, rest); a.isSteady(act) {
			sleep = idleInterval(len(s.Peers))
		}
	}
	for _, due := range []time.Duration{act.Again, bootstrap.UntilSeatDue(s)} {
		if due > 0 {
			sleep = min(sleep, due)
		}
	}
	return min(sleep, limit), rest
}

// A board without a member rests restPerBoard for each board beyond restFrom.
const (
	restFrom     = 30
	restPerBoard = 30 * time.Millisecond
)

// restTime returns the least time between two passes that other boards cause on a board without a member. All boards
// hear all news and a pass costs more with each board, so without a rest a fleet's start costs the cube of its size.
// Members never rest: they are few, and clients wait for them.
func restTime(s bootstrap.State) time.Duration {
	others := len(s.Peers)
	if s.Backlog {
		others = max(others, s.Want.Boards-1) // Peers lacks the boards that have not answered yet
	}
	return min(time.Duration(max(others-restFrom, 0))*restPerBoard, maxIdle)
}

// isSteady reports whether no pending work depends on the next iteration.
func (a *Agent) isSteady(act bootstrap.Action) bool {
	asked, _ := bootstrap.SecretSource(a.board.state)
	return act.Do == bootstrap.Wait && (act.Row == bootstrap.Restart || act.Row == bootstrap.JoinStandby) &&
		asked == "" && len(a.requests.early) == 0 && a.fleet != nil && !a.fleet.missing && !a.rollout.Active
}

// idleInterval returns the longest sleep for the given number of peers.
func idleInterval(others int) time.Duration {
	return min(max(idle, idle*time.Duration(others)/10), maxIdle)
}

// debounceTime returns how long to ignore gossip changes after an iteration of the given duration. A starting fleet of
// 50 produces a thousand changes a second, and iterations cost more with each peer. Without debouncing they would
// starve the boards' real work.
func debounceTime(took time.Duration, others int) time.Duration {
	return min(took*time.Duration(others/10), time.Second)
}
