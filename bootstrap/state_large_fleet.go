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

// crowdSlowness is the factor on waits for news in a crowd.
const crowdSlowness = 4

// gossipTime stretches a wait for news that gossip brings.
func (s State) gossipTime(d time.Duration) time.Duration {
	if s.Want.Boards > Crowd {
		return d * crowdSlowness
	}
	return d
}
