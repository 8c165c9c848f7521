package output

import "muster/agent/control"

// StateLeave is the row of the design table in which a board leaves, and stays
// once it has left.
const StateLeave = "leave"

// Placed tells whether the board has its place in a cluster that has quorum. One
// that is about to give it up has none.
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

// SeatCount says how many voters, learners and standbys there are; "" if the
// member list is not known.
func SeatCount(s control.Status) string {
	if s.Members == nil {
		return ""
	}
	voters, learners, standbys := 0, 0, 0
	for _, m := range s.Members {
		if m.Learner {
			learners++
		} else {
			voters++
		}
	}
	for _, b := range s.Boards {
		if b.Alive && b.Role != nil && *b.Role == "standby" {
			standbys++
		}
	}
	text := Count(voters, "voter")
	if learners > 0 {
		text += ", " + Count(learners, "learner")
	}
	if standbys > 0 {
		text += ", " + Count(standbys, "standby")
	}
	return text
}
