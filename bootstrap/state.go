package bootstrap

import (
	"maps"
	"slices"
	"time"
)

// Absence is since when a steward misses a voter: neither seen, or not heard of by
// raft alone; zero: it does not say. Said is when it last said so.
type Absence struct {
	Unseen time.Time `json:"Unseen"`
	Silent time.Time `json:"Silent"`
	Said   time.Time `json:"Said"`
}

// Stray is a member that this board's own etcd lists elsewhere than that member's
// board says it is. Lists can differ: a database that was re-addressed keeps what
// it was given until the member is updated again, and a list that is read
// linearizably is the answering member's own (etcd v3.7.3
// server/etcdserver/api/v3rpc/member.go). The zero value means that there is none.
type Stray struct {
	Member string    `json:"Member"`
	Since  time.Time `json:"Since"`
}

// Asks is the highest number of voters that a living board's profile asks for, and
// since when it is that. The zero value is not known.
type Asks struct {
	Most  int       `json:"Most"`
	Since time.Time `json:"Since"`
}

// State is the present observation and what only time can tell.
type State struct {
	Observation

	// since when it gossips at its present address, under its present ID and with its present secret
	Here       time.Time `json:"Here"`
	Settled    time.Time `json:"Settled"`    // since when the set of living peers has not changed
	Leaderless time.Time `json:"Leaderless"` // since when its running etcd knows no leader; zero: it does
	Unanswered time.Time `json:"Unanswered"` // since when its running etcd, which was ready, answers nothing; zero: it does
	Wedged     int       `json:"Wedged"`     // how often it was killed for that, since it last answered
	Shadowed   time.Time `json:"Shadowed"`   // since when Shadow is the same living address; zero: none
	Parted     time.Time `json:"Parted"`     // when a Shadow was last gone; zero: never
	Rivaled    time.Time `json:"Rivaled"`    // since when a board at work in another cluster is seen; zero: none
	Inquiring  time.Time `json:"Inquiring"`  // since when the others are asked what they remember of this board; zero: they are not

	Stray Stray `json:"Stray"`

	Copied bool `json:"Copied"` // the ID on disk, for which only weak fingerprints speak, was seen alive elsewhere

	Pace    Pace      `json:"Pace"`    // the fleet's, as this board goes by it; zero: not known
	TooFast time.Time `json:"TooFast"` // since when the steward sees that members need a slower one; zero: they do not
	TooSlow time.Time `json:"TooSlow"` // the same for a faster one
	OffPace time.Time `json:"OffPace"` // since when its running etcd goes by another one; zero: it does not

	OffTrust time.Time `json:"OffTrust"` // since when its running etcd trusts others than the epoch says; zero: it does not
	Lagging  time.Time `json:"Lagging"`  // since when a change of the secret waits for others; zero: it does not
	Speaking time.Time `json:"Speaking"` // since when this board uses the next secret and understands the former; zero: it does not

	Row       Row       `json:"Row"`       // of the last decision
	Since     time.Time `json:"Since"`     // since when it is Row
	StartedAs Row       `json:"StartedAs"` // the row under which the running etcd was started
	Proposed  time.Time `json:"Proposed"`  // when this board last proposed; zero: never
	Proposals int       `json:"Proposals"` // how often it has, since it last saw the fleet change
	Bound     time.Time `json:"Bound"`     // since when it is bound to the present ballot of another board; zero: it is not

	Shut map[Port]time.Time `json:"Shut"` // since when ports of living boards do not answer this one

	Asks  Asks      `json:"Asks"`
	Apart time.Time `json:"Apart"` // since when the profiles of living boards differ; zero: they do not

	Twins   map[string]time.Time `json:"Twins"`   // by board ID: when it was last shown by two boards
	Clashes map[string]Clash     `json:"Clashes"` // by address
	Heard   map[string]Absence   `json:"Heard"`   // by member ID: the voters that a steward says it misses, this board itself before

	// What a steward remembers. Its agent starts over: a board counts as unseen only
	// for as long as somebody has looked.
	Unseen   map[string]time.Time `json:"Unseen"` // by member ID: since when neither gossip nor raft shows it
	Silent   map[string]time.Time `json:"Silent"` // by member ID of a voter: since when raft does not, whatever gossip shows
	Handed   time.Time            `json:"Handed"` // when it last gave leadership to a board that may see more; zero: never
	Learning Learning             `json:"Learning"`
	Outdone  Outdone              `json:"Outdone"` // every voter remembers it
	Tried    map[string]Try       `json:"Tried"`   // by board ID: that it gave up a seat as a learner
	Moves    []Move               `json:"Moves"`   // boards that came or went within the last steady

	Warnings []Warning `json:"Warnings"` // the gravest first
}

// Learning is how far the present learner has come.
type Learning struct {
	Member string    `json:"Member"`
	Match  uint64    `json:"Match"`
	Since  time.Time `json:"Since"` // when it last came further
}

// Outdone is a voter whose board suits a seat far less than another one that could have it, and since when that is
// so. The zero value means that no voter is.
type Outdone struct {
	Member string    `json:"Member"`
	ByWord bool      `json:"ByWord"` // the profile says so; else the disks do
	Since  time.Time `json:"Since"`
}

// Try is a board that was given a seat in vain.
type Try struct {
	Member string    `json:"Member"` // that it was to be, the last one
	At     time.Time `json:"At"`     // the last time
	Times  int       `json:"Times"`
}

// Move is a board that came or went.
type Move struct {
	Board string    `json:"Board"`
	At    time.Time `json:"At"`
}

// Clash is what gossip shows of boards that are alive at one address.
type Clash struct {
	Boards []string  `json:"Boards"` // as claimants names them, this one left out
	First  time.Time `json:"First"`
	Last   time.Time `json:"Last"`
}

// Fold carries what only time can tell from one observation to the next. It is
// pure; facts.Now is its clock.
func Fold(prev State, facts Observation) State {
	next := prev
	next.Observation = facts
	if prev.Settled.IsZero() || !slices.Equal(living(prev.Peers), living(facts.Peers)) {
		next.Settled, next.Proposals = facts.Now, 0
	}
	secret := prev.Secret.Epoch.Secret
	if facts.Self.PeerURL != prev.Self.PeerURL || secret != "" && secret != facts.Secret.Epoch.Secret {
		next.Here = time.Time{}
	}
	next.Here = since(next.Here, facts.Now, facts.Self.PeerURL != "")
	if facts.Founding.Promised != prev.Founding.Promised {
		next.Bound = time.Time{}
	}
	next.Bound = since(next.Bound, facts.Now, facts.Founding.Promised != "" && !facts.Founding.Own)
	next.Leaderless = since(prev.Leaderless, facts.Now, facts.Etcd.Proc == ProcRunning &&
		facts.Etcd.Quorum == QuorumLost)
	// One that is not ready yet says that it has no leader.
	next.Unanswered = since(prev.Unanswered, facts.Now, facts.Etcd.Proc == ProcRunning &&
		facts.Etcd.Quorum == QuorumUnknown)
	if facts.Etcd.Quorum == QuorumHeld {
		next.Wedged = 0
	}
	if prev.Shadow != "" && facts.Shadow == "" {
		next.Parted = facts.Now
	}
	if facts.Shadow != prev.Shadow {
		next.Shadowed = time.Time{}
	}
	next.Shadowed = since(next.Shadowed, facts.Now, facts.Shadow != "")
	next = next.recognise(prev)
	if next.usesHardwareID() != prev.usesHardwareID() {
		// Under another ID it has not seen anybody yet, the original of its SD card least of all.
		next.Here = since(time.Time{}, facts.Now, facts.Self.PeerURL != "")
	}
	next.Inquiring = since(prev.Inquiring, facts.Now, next.mayBeOlder())
	next.Rivaled = since(prev.Rivaled, facts.Now, rival(next) != nil)
	if facts.Etcd.Proc == ProcStopped {
		next.StartedAs = ""
	}
	next = next.watchTwins(prev).watchProfiles(prev).watchHeard(prev).watchSeats(prev).watchSuited(prev)
	next = next.watchTiming(prev).watchStray(prev).watchPorts(prev).watchAddresses(prev)
	next = next.watchSecrets(prev)
	next.Warnings = warnings(next)
	return next
}

// Note records a decision about to be carried out.
func (s State) Note(a Action) State {
	if a.Row != s.Row {
		s.Row, s.Since = a.Row, s.Now
	}
	switch a.Do {
	case Propose:
		s.Proposed = s.Now
		s.Proposals++
	case Start:
		s.StartedAs = a.Row
	case Transfer:
		if a.Row == SeatReplace && !s.handingOver() {
			s.Handed = s.Now
		}
	case Stop:
		if wedged(s) {
			s.Wedged, s.Unanswered = s.Wedged+1, s.Now
		}
	case Promote:
		// It took this seat, so what it failed to do before is over.
		s.Tried = maps.Clone(s.Tried)
		delete(s.Tried, boardOf(s, a.Target))
	case Remove:
		if a.Board != "" {
			s.Tried = maps.Clone(s.Tried)
			if s.Tried == nil {
				s.Tried = map[string]Try{}
			}
			t := s.Tried[a.Board]
			if t.Member != a.Target {
				t.Times++
			}
			t.Member, t.At = a.Target, s.Now
			s.Tried[a.Board] = t
		}
	}
	if a.Row == Restart && (s.StartedAs == Moved || s.StartedAs == MovedAll) {
		// It is listed at its new place: what it moved from is over.
		s.StartedAs = Restart
	}
	return s
}
