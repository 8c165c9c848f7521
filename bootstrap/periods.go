package bootstrap

import "time"

// How long things may take, where more than one file goes by it.
const (
	// settleTime is how long a view with enough, but not all, boards must stand
	// still before founding starts without the rest: a board that is plugged
	// in by hand a moment later still becomes a founder.
	settleTime = 2 * time.Second
	// proposerStagger is what lies between the turns of two proposers: long enough for
	// the first one to be through, a few round trips and writes to a disk.
	proposerStagger = 100 * time.Millisecond
	// largeFleet is the number of other boards from which on turns are longer: twice as long, and three times from
	// twice as many on. To ask 50 boards takes longer, and proposals that meet there end each other for minutes.
	largeFleet = 10
	// proposeAgain is how long a first proposal may be without an outcome,
	// whether it is this board's or another's. On a LAN with fast disks it takes
	// some milliseconds; three synced writes to a slow card can take a second,
	// so the wait doubles with each vain attempt, up to proposeMost.
	proposeAgain = 1 * time.Second
	proposeMax   = 30 * time.Second
	// lostAfter is how long etcd may be without a leader before it counts as
	// a lost quorum: a few elections of a slow board.
	lostAfter = 10 * time.Second
	// churnWindow is how long the fleet is looked back upon before a seat is taken
	// away: after a mains cut boards come back one by one, for minutes.
	churnWindow = time.Minute
	// recheckInterval is how soon an open change is looked at again.
	recheckInterval = 200 * time.Millisecond
	// quorumReadWait is how long a member with data waits, after its agent or its address
	// came up, for the quorum's word on whether it is still listed, while healthy
	// members are seen; looking is how long it waits for anybody to be seen. A
	// fleet that comes back from a power cut must not wait for itself.
	quorumReadWait = 10 * time.Second
	discoveryWait  = 2 * time.Second
	// cloneAfter is how long this board's ID must be seen alive elsewhere before a board for
	// which only weak fingerprints speak counts as the copy. It is longer than gossip
	// takes to bury a board that was cut off at another address, and shorter than
	// twinAfter, so that the copy steps back before the original calls itself a twin.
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
