package bootstrap

import (
	"fmt"
	"slices"
	"strings"
)

// Cause is the reason for an Outage.
type Cause string

// The causes. All but CauseAlarm mean that there is no quorum.
const (
	CauseVoters     Cause = "voters"     // too few voters work
	CauseData       Cause = "data"       // too many voters have lost their data
	CauseLeader     Cause = "leader"     // enough voters are on, but they find no leader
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

// OutageOf explains a margin that is used up.
func OutageOf(s State, m Margin) Outage {
	const stopped = "No quorum: writes have stopped"
	wiped := wipedVoters(s)
	switch {
	case !m.Halted():
		return Outage{}
	case m.Spare < 0 && len(wiped) > 0 && m.Voters-len(wiped) <= m.Voters/2:
		return Outage{Cause: CauseData, Text: stopped + " for good, because the data is gone on " + someOf(wiped),
			Hint: "put the former disks back, or run `agent recover` on a board that still has its data"}
	case m.Spare < 0:
		// A voter without its data cannot vote again.
		boards := slices.DeleteFunc(slices.Concat(m.Down, m.Unsure),
			func(name string) bool { return slices.Contains(wiped, name) })
		slices.Sort(boards)
		return Outage{Cause: CauseVoters, Need: -m.Spare, Boards: boards,
			Text: stopped + " until " + areBack(-m.Spare, boards),
			Hint: "check their power, network and agent; writes resume automatically. If they are gone for good, " +
				"run `agent recover`"}
	case withoutLeader(s):
		return Outage{Cause: CauseLeader, Text: stopped + ", because the voters that are on find no leader",
			Hint: "if this lasts, `agent doctor` names the cause"}
	case s.Warns("alarm/corrupt"):
		return Outage{Cause: CauseAlarm, Text: "Writes have stopped: members hold different data (alarm CORRUPT)",
			Hint: "the warning in `agent status` says what helps"}
	}
	return Outage{Cause: CauseAlarm, Text: "Writes have stopped: the database has reached its quota (alarm NOSPACE)",
		Hint: "the warning in `agent status` says what helps"}
}

// areBack says that need of the boards are back. It names all of them: a cluster has at most seven voters.
func areBack(need int, boards []string) string {
	list := func(conjunction string) string {
		last := len(boards) - 1
		return strings.Join(boards[:last], ", ") + " " + conjunction + " " + boards[last]
	}
	switch {
	case len(boards) == 0:
		return "more voters are back"
	case len(boards) == 1:
		return boards[0] + " is back"
	case need == 1:
		return list("or") + " is back"
	case need >= len(boards):
		return list("and") + " are back"
	}
	return fmt.Sprintf("%d of %s are back", need, list("and"))
}
