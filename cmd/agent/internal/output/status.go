package output

import (
	"slices"

	"muster/agent/control"
)

// StateLeave is the state of a board that is leaving or has left.
const StateLeave = "leave"

// Placed reports whether the board is a voter, learner or standby in a cluster with quorum, and is not leaving.
func Placed(s control.Status) bool {
	if s.Board.State == StateLeave {
		return false
	}
	switch s.Board.Role {
	case "voter", "learner", "standby":
		return s.Cluster.Quorum != nil && *s.Cluster.Quorum
	}
	return false
}

// SeatCount formats the numbers of voters, learners and standbys, or returns "" if the member list is unknown.
func SeatCount(s control.Status) string {
	if s.Members == nil {
		return ""
	}
	voters, standbys := Voters(s), 0
	for _, b := range s.Boards {
		if b.Alive && b.Role != nil && *b.Role == "standby" {
			standbys++
		}
	}
	text := Count(voters, "voter")
	if learners := len(s.Members) - voters; learners > 0 {
		text += ", " + Count(learners, "learner")
	}
	if standbys > 0 {
		text += ", " + Count(standbys, "standby")
	}
	return text
}

// Voters counts the voting members; 0 without a quorum, when no member is known.
func Voters(s control.Status) (n int) {
	for _, m := range s.Members {
		if !m.Learner {
			n++
		}
	}
	return n
}

func HasQuorum(s control.Status) bool { return s.Cluster.Quorum != nil && *s.Cluster.Quorum }

// HasLeft tells whether the board has left: nothing of it runs, and it stays out
// until it is told to join.
func HasLeft(s control.Status) bool {
	return s.Board.State == StateLeave && s.Board.Role == "none" && !s.Board.Holding &&
		slices.Contains(s.Board.WaitsFor, "agent join")
}
