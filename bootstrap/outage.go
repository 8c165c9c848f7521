package bootstrap

import (
	"cmp"
	"fmt"
	"strings"
)

// Cause is the reason for an Outage.
type Cause string

// The causes. All but CauseAlarm mean that there is no quorum.
const (
	CauseVoters     Cause = "voters"     // too few voters work
	CauseData       Cause = "data"       // too many voters have lost their data
	CauseLeader     Cause = "leader"     // enough voters are on, but they find no leader
	CauseMemory     Cause = "memory"     // the kernel kills the etcd of too many voters
	CauseUnanswered Cause = "unanswered" // no quorum answers this board, which does not know why
	CauseAlarm      Cause = "alarm"      // an etcd alarm refuses writes
)

// Outage says why the cluster takes no writes. The zero value means that no outage is known.
type Outage struct {
	Cause  Cause
	Text   string   // the headline: one sentence without its full stop
	Need   int      // how many of Boards must work again
	Boards []string // names
	Hint   string
}

const writesStopped = "No quorum: writes have stopped"

// NoQuorum returns the headline of a cluster whose writes resume when need of these boards are back; need is 0 if that
// is not known.
func NoQuorum(need int, boards []string) string {
	if need == 0 {
		return writesStopped
	}
	return writesStopped + " until " + areBack(need, boards)
}

// outageOf explains why writes fail, or returns the zero value.
func outageOf(s State, m Margin, c consensus) Outage {
	off, starved := m.mayReturn(), starvedQuorum(s)
	switch {
	case len(starved) > 0 && (!c.answers || m.Halted() && m.Stopped != stoppedAlarm):
		return Outage{Cause: CauseMemory, Boards: starved, Hint: starvedRemedy,
			Text: writesStopped + ", because memory runs out on " + someOf(starved)}
	case m.Stopped == stoppedAlarm && c.answers:
		return Outage{Cause: CauseAlarm, Text: "Writes have stopped: " + refusal(s),
			Hint: "`agent doctor` says what helps"}
	case m.Stopped == stoppedLeaderless:
		return Outage{Cause: CauseLeader, Text: writesStopped + ", because the voters that are on find no leader",
			Hint: "if this lasts, `agent doctor` names the cause"}
	case m.Halted() && m.Spare < 0 && len(off) < -m.Spare:
		return Outage{Cause: CauseData,
			Text: writesStopped + " for good, because the data is gone on " + someOf(m.Wiped),
			Hint: "put the former disks back, or " +
				cmp.Or(snapshotRemedy(s), "run `agent recover` on a board that still has its data")}
	case m.Halted() && m.Spare < 0:
		their, theyAre := "their", "they are"
		if len(off) == 1 {
			their, theyAre = "its", "it is"
		}
		o := Outage{Cause: CauseVoters, Need: -m.Spare, Boards: off, Text: NoQuorum(-m.Spare, off),
			Hint: "check " + their + " power, network and agent; " +
				cmp.Or(snapshotRemedy(s), "if "+theyAre+" gone for good, run `agent recover`")}
		if len(s.Peers) > 1 && len(living(s.Peers)) == 0 {
			o.Hint = "this board sees no other one, so check its own network first; then " + o.Hint
		}
		return o
	case !c.answers && (!s.Cluster.AsOf.IsZero() || lasts(s.Here, s.Now, maxListAge)):
		// A board that has just started has not had the time to ask.
		return Outage{Cause: CauseUnanswered, Text: "No quorum answers this board",
			Hint: "check that the voters are on; if they are, `agent doctor` names the cause"}
	}
	return Outage{}
}

// refusal returns why a cluster with a quorum refuses writes, or "".
func refusal(s State) string {
	switch {
	case s.Warns("alarm/corrupt"):
		return "members hold different data (alarm CORRUPT)"
	case s.Warns("alarm/space"):
		return "the database has reached its quota (alarm NOSPACE)"
	case s.Cluster.Fenced && s.Cluster.known(s.Now):
		return "this cluster is about to give way to another one"
	}
	return ""
}

// areBack says that need of the boards are back. It names all of them: a cluster has at most seven voters.
func areBack(need int, boards []string) string {
	list := func(conjunction string) string {
		last := len(boards) - 1
		return strings.Join(boards[:last], ", ") + " " + conjunction + " " + boards[last]
	}
	switch {
	case len(boards) == 1:
		return boards[0] + " is back"
	case need == 1:
		return list("or") + " is back"
	case need == len(boards):
		return list("and") + " are back"
	}
	return fmt.Sprintf("%d of %s are back", need, list("and"))
}
