package bootstrap

import "time"

// LargeFleet is the number of expected boards above which a fleet saves messages at the cost of time.
const LargeFleet = 100

// largeFleetRow returns the state that a board in a large fleet publishes. It hides two changes that all boards make at
// the same moment, because that much gossip would disrupt the bootstrap or the election that caused it.
func largeFleetRow(p Peer) Row {
	switch {
	case p.State == FoundAgreeing:
		return FoundWaiting
	case p.State == PlanKnowsMeNot && p.Role == "standby":
		return JoinStandby
	}
	return p.State
}

// largeFleetFactor multiplies the waits for gossip in a fleet of more than LargeFleet boards.
const largeFleetFactor = 4

// gossipTime stretches a wait for news that gossip brings.
func (s State) gossipTime(d time.Duration) time.Duration {
	if s.Want.Boards > LargeFleet {
		return d * largeFleetFactor
	}
	return d
}
