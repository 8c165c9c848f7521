package settings

import (
	"fmt"
	"slices"
	"time"

	"muster/internal/problem"
)

// timing is a board's raft timing.
type timing struct{ heartbeat, election time.Duration }

// timingOf takes `auto` for the fastest timing that it selects.
func timingOf(v Values) timing {
	heartbeat, _ := time.ParseDuration(v["etcd.heartbeat"])
	election, _ := time.ParseDuration(v["etcd.election"])
	if heartbeat == 0 || election == 0 {
		return timing{100 * time.Millisecond, time.Second}
	}
	return timing{heartbeat, election}
}

// follows reports whether a member keeps a leader with another timing: it must hear two heartbeats per timeout.
func (t timing) follows(leader timing) bool { return 2*leader.heartbeat <= t.election }

// toward returns the furthest timing on the way to goal that works beside t.
func (t timing) toward(goal timing) timing {
	if !t.follows(goal) {
		heartbeat := (t.election / 2).Truncate(time.Millisecond)
		return timing{heartbeat, min(10*heartbeat, goal.election)}
	}
	return timing{max((t.heartbeat / 5).Truncate(time.Millisecond), goal.heartbeat), 2 * t.heartbeat}
}

// TimingObjections refuses a step after which members with the old and the new timing could not follow each other. The
// leader changes last, so a step to a much slower timing would pass, and only the way back would fail.
func TimingObjections(wanted Values, boards []Board) []Objection {
	goal := timingOf(wanted)
	// A board with a timing of its own may be brought into line. A single voter follows nobody.
	if len(boards) < 2 || slices.ContainsFunc(boards, func(b Board) bool { return timingOf(b.Values) == goal }) {
		return nil
	}
	for _, b := range boards {
		if now := timingOf(b.Values); b.Values["voters"] != "1" && !(now.follows(goal) && goal.follows(now)) {
			step := now.toward(goal)
			return []Objection{{"etcd.heartbeat", fmt.Sprintf("the change is too large to roll out and roll back "+
				"safely in one step: a member with an election timeout of %v would time out on a leader with a "+
				"heartbeat interval of %v",
				min(now.election, goal.election), max(now.heartbeat, goal.heartbeat)),
				problem.TimingStep.Remedy(step.heartbeat.String(), step.election.String())}}
		}
	}
	return nil
}
