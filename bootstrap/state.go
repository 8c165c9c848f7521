package bootstrap

import "time"

// Absence is since when a steward misses a voter: neither seen, or not heard of by
// raft alone; zero: it does not say. Said is when it last said so.
type Absence struct{ Unseen, Silent, Said time.Time }

// Stray is a member that this board's own etcd lists elsewhere than that member's
// board says it is. Lists can differ: a database that was re-addressed keeps what
// it was given until the member is updated again, and a list that is read
// linearizably is the answering member's own (etcd v3.7.3
// server/etcdserver/api/v3rpc/member.go). The zero value means that there is none.
type Stray struct {
	Member string
	Since  time.Time
}

// Asks is the highest number of voters that a living board's profile asks for, and
// since when it is that. The zero value is not known.
type Asks struct {
	Most  int
	Since time.Time
}

// State is the present observation and what only time can tell.
type State struct {
	Observation

	// since when it gossips at its present address, under its present ID and with its present secret
	Here       time.Time
	Settled    time.Time // since when the set of living peers has not changed
	Leaderless time.Time // since when its running etcd knows no leader; zero: it does
	Unanswered time.Time // since when its running etcd, which was ready, answers nothing; zero: it does
	Wedged     int       // how often it was killed for that, since it last answered
	Shadowed   time.Time // since when Shadow is the same living address; zero: none
	Parted     time.Time // when a Shadow was last gone; zero: never
	Rivaled    time.Time // since when a board at work in another cluster is seen; zero: none
	Inquiring  time.Time // since when the others are asked what they remember of this board; zero: they are not

	Stray Stray

	Copied bool // the ID on disk, for which only weak fingerprints speak, was seen alive elsewhere

	Pace    Pace      // the fleet's, as this board goes by it; zero: not known
	TooFast time.Time // since when the steward sees that members need a slower one; zero: they do not
	TooSlow time.Time // the same for a faster one
	OffPace time.Time // since when its running etcd goes by another one; zero: it does not

	OffTrust time.Time // since when its running etcd trusts others than the epoch says; zero: it does not
	Lagging  time.Time // since when a change of the secret waits for others; zero: it does not
	Speaking time.Time // since when this board uses the next secret and understands the former; zero: it does not

	Row       Row       // of the last decision
	Since     time.Time // since when it is Row
	StartedAs Row       // the row under which the running etcd was started
	Proposed  time.Time // when this board last proposed; zero: never
	Proposals int       // how often it has, since it last saw the fleet change
	Bound     time.Time // since when it is bound to the present ballot of another board; zero: it is not

	Shut map[Port]time.Time // since when ports of living boards do not answer this one

	Asks  Asks
	Apart time.Time // since when the profiles of living boards differ; zero: they do not

	Twins   map[string]time.Time // by board ID: when it was last shown by two boards
	Clashes map[string]Clash     // by address
	Heard   map[string]Absence   // by member ID: the voters that a steward says it misses, this board itself before

	// What a steward remembers. Its agent starts over: a board counts as unseen only
	// for as long as somebody has looked.
	Unseen   map[string]time.Time // by member ID: since when neither gossip nor raft shows it
	Silent   map[string]time.Time // by member ID of a voter: since when raft does not, whatever gossip shows
	Handed   time.Time            // when it last gave leadership to a board that may see more; zero: never
	Learning Learning
	Outdone  Outdone        // every voter remembers it
	Tried    map[string]Try // by board ID: that it gave up a seat as a learner
	Moves    []Move         // boards that came or went within the last steady

	Warnings []Warning // the gravest first
}

// Learning is how far the present learner has come.
type Learning struct {
	Member string
	Match  uint64
	Since  time.Time // when it last came further
}

// Outdone is a voter whose board suits a seat far less than another one that could have it, and since when that is
// so. The zero value means that no voter is.
type Outdone struct {
	Member string
	ByWord bool // the profile says so; else the disks do
	Since  time.Time
}

// Try is a board that was given a seat in vain.
type Try struct {
	Member string    // that it was to be, the last one
	At     time.Time // the last time
	Times  int
}

// Move is a board that came or went.
type Move struct {
	Board string
	At    time.Time
}

// Clash is what gossip shows of boards that are alive at one address.
type Clash struct {
	Boards      []string // as claimants names them, this one left out
	First, Last time.Time
}
