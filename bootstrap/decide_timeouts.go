package bootstrap

import "time"

// Durations that several files use. The raft heartbeat and election timeout are in member_raft_timing.go.
const (
	// settleTime is how long the set of boards must be stable before founding starts with a quorum but not all of them.
	// A board that is plugged in a moment later still becomes a founder.
	settleTime = 2 * time.Second
	// proposerStagger separates the time slots of two proposers. It lets the first one finish a few round trips and
	// disk writes.
	proposerStagger = 100 * time.Millisecond
	// staggerFleetSize is the number of peers at which the slots double; at twice that number they triple. A round with
	// 50 boards takes longer, and colliding proposals there abort each other for minutes.
	staggerFleetSize = 10
	// proposeAgain is the timeout of a first proposal, by this board or another. With fast disks on a LAN a proposal
	// takes milliseconds, but three synced writes to a slow card can take a second. The timeout doubles with each
	// failed attempt, up to proposeMax.
	proposeAgain = 1 * time.Second
	proposeMax   = 30 * time.Second
	// lostAfter is how long etcd may be leaderless before the quorum counts as lost: a few elections on a slow board.
	lostAfter = 10 * time.Second
	// churnWindow is how long the fleet must have been stable before a seat is taken away. After a mains cut boards
	// return one by one, for minutes.
	churnWindow = time.Minute
	// recheckInterval is the polling interval while a change is in progress.
	recheckInterval = 200 * time.Millisecond
	// quorumReadWait is how long a stopped member that sees healthy members waits for the member list, counted from
	// when its agent or its address came up. discoveryWait is how long it waits to see any peer. Both are short, so
	// that a fleet does not wait for itself after a power cut.
	quorumReadWait = 10 * time.Second
	discoveryWait  = 2 * time.Second
	// cloneAfter is how long this board's ID must be seen alive elsewhere before a board with only weak fingerprints
	// counts as the copy. It is longer than gossip takes to declare this board's old address dead. It is shorter than
	// duplicateAfter, so that the copy gives way before the original reports a twin.
	cloneAfter = 15 * time.Second
)

func since(prev, now time.Time, holds bool) time.Time {
	switch {
	case !holds:
		return time.Time{}
	case prev.IsZero():
		return now
	}
	return prev
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func lasts(from, now time.Time, d time.Duration) bool { return !from.IsZero() && now.Sub(from) >= d }
