package bootstrap

import "time"

// Crowd is the number of expected boards above which a fleet saves messages at the cost of time.
const Crowd = 100

// crowdRow returns the row for the badge of a board in a crowd. It leaves out two changes that all boards make at the
// same moment, because so much news would drown the founding or the election that caused it.
func crowdRow(p Peer) Row {
	switch {
	case p.State == FoundAgreeing:
		return FoundWaiting
	case p.State == PlanKnowsMeNot && p.Role == "standby":
		return JoinStandby
	}
	return p.State
}

// crowdProbes is the most by which a crowd's gossip is slower to notice a dead board.
const crowdProbes = 4

// gossipTime stretches a wait that must outlast gossip's failure detection.
func (s State) gossipTime(d time.Duration) time.Duration {
	if s.Want.Boards > Crowd {
		return d * crowdProbes
	}
	return d
}
