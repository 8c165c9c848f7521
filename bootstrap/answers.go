package bootstrap

import (
	"fmt"
	"time"
)

// byOrder is how an owner decides for a board that holds for what is on its disk.
const byOrder = "to give this data up (it is set aside, not deleted) and make this an empty board, run `agent " +
	"yield` here"

const agreedSay = "a plan was chosen that names this board"

const seatedSay = "the quorum lists this board as a learner, added for its present life"

// startOver is the way on where there is neither data that etcd can use nor a snapshot. Nobody can ask a member for the
// keys: etcd v3.7.3 serves no client after a start before it has seen a leader (server/embed/serve.go).
const startOver = "stop the agents of all boards, move their state directories away and start the agents: they found " +
	"a new cluster; to get back all but the newest keys, run `agent etcdutl snapshot restore --skip-hash-check` on " +
	"etcd/member/snap/db in the directory of this board"

// setAside gives up what is on disk: the child ends first.
func setAside(s State, row Row, say string) Action {
	switch s.Etcd.Proc {
	case ProcUnknown:
		return Action{Do: Wait, Row: row, Why: say + "; whether etcd runs is not known yet"}
	case ProcStarting, ProcRunning:
		return Action{Do: Stop, Row: row, Why: say}
	}
	leaves := s.Disk.Intent.Do == IntentLeave || s.Disk.Intent.Do == IntentLeft
	if leaves && s.Disk.Hardware == MatchSame {
		return Action{Do: SetAside, Row: Leave, Why: say + "; its data is set aside, and it has left", Leaves: true,
			Cause: row}
	}
	return Action{Do: SetAside, Row: row, Why: say + "; its data is set aside, and it goes on as an empty board",
		Cause: row}
}

// giveUp sets aside what a live quorum, or the owner, has confirmed to be of no
// use; else it holds, but not before there was time to ask.
func giveUp(s State, row Row, confirmed bool, say, hint string) Action {
	if confirmed {
		return setAside(s, row, say)
	}
	if s.Order != OrderYield && !s.Here.IsZero() && s.Now.Sub(s.Here) < asking {
		return Action{Do: Wait, Row: row, Why: say + "; the quorum is asked whether it is still needed",
			WaitsFor: []string{"cluster"}, Again: tend}
	}
	return byOrderOnly(s, row, say, hint)
}

// byOrderOnly holds where nobody but the owner can say what is to become of what
// is on disk.
func byOrderOnly(s State, row Row, say, hint string) Action {
	if s.Order == OrderYield {
		return setAside(s, row, say)
	}
	return hold(row, say, hint)
}

func noProfile(s State) Action {
	if s.Want.Problem != "" {
		return Action{Do: Hold, Row: NoProfile, Why: s.Want.Problem,
			Hint: "correct it; an installed profile is read again every few seconds, one on the boot partition at " +
				"the next boot", WaitsFor: []string{"profile"}}
	}
	return Action{Do: Wait, Row: NoProfile, Why: "no profile: this board does not know which fleet it belongs to",
		Hint:     "run `agent join --profile FILE`, or put muster.yaml on the boot partition and boot",
		WaitsFor: []string{"profile"}}
}

func noAddress(s State) Action {
	if s.Self.Trouble != "" {
		return Action{Do: Wait, Row: NoAddress, Why: "this board cannot take part: " + s.Self.Trouble,
			Hint:     "it is retried automatically; if a port is taken, free it or name another one in every profile",
			WaitsFor: []string{"address"}}
	}
	a := Action{Do: Wait, Row: NoAddress, Why: "this board has no address yet",
		Hint:     "check its cable and DHCP, or name one with network.cidr or network.interface in the profile",
		WaitsFor: []string{"address"}}
	if s.Self.Lacks != "" {
		a.Why, a.Hint = a.Why+": "+s.Self.Lacks, s.Self.Remedy
	}
	return a
}

// besideShadow waits until it is clear whether this board's ID at another
// address is its own past or a twin.
func besideShadow(s State, row Row) Action {
	return Action{Do: Wait, Row: row, Why: "a living board at " + s.Shadow +
		" has the same board ID, so etcd is not started here",
		Hint:     "if this board has just changed its address, this clears up by itself",
		WaitsFor: []string{s.Shadow}, Again: time.Second}
}

// child says how the etcd process of this board is doing.
func child(s State, row Row, say string) Action {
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

func hold(row Row, say, hint string) Action {
	return Action{Do: Hold, Row: row, Why: say, Hint: hint}
}

func startedAs(s State, otherwise Row) Row {
	if s.StartedAs != "" {
		return s.StartedAs
	}
	return otherwise
}
